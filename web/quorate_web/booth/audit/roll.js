// @ts-check
/**
 * The signed roll, and the board's ballots against it. The definition and the board fix the roll's
 * rows. `officers.js` checks the registrar's signatures on them.
 */

import { fromJson } from "../formats/canonical_json.js";
import { entryBytes } from "../formats/definition.js";
import { ballotWeights } from "../formats/meeting.js";
import { isSignedByVoter } from "./board.js";
import { isOpenedByOfficer, matchesRoll } from "./meeting.js";

const BATCH_SIZE = 500;

/** By number, a voter's current ballot key as it is written, and weight. @typedef {Map<number, {key: string, weight: number}>} Electorate */

/**
 * Return everybody who could vote; null, and a finding, if the roll is not the definition's.
 *
 * @param {import("./reader.js").RecordReader} reader
 * @returns {Promise<Electorate | null>}
 */
export async function readElectorate(reader) {
  const { classes, groups, late_roll, meeting, roll } = reader.definition;
  const rows = reader.rows("roll.jsonl");
  const items = reader.read("roll.jsonl", () => /** @type {any[]} */ (rows.map(fromJson)));
  if (!items || !(await reader.matchesPrefix("roll.jsonl", rows, roll))) return null;
  const voters = new Map();
  for (const [index, item] of items.entries()) {
    for (const change of item.acts ?? [item]) {
      const voter = voters.get(change.number);
      if (change.act === "strike") voters.delete(change.number);
      else if (voter) Object.assign(voter, change);
      else if (change.act === "add" && (late_roll || index < roll.count)) voters.set(change.number, { ...change });
    }
  }
  if (meeting) return readMeetingElectorate(reader, meeting, voters);
  const entitled = [...voters.values()].filter(({ group, weight }) => groups.includes(group) && classes.some((each) => each.weight === weight));
  return new Map(entitled.map(({ ballot_key, number, weight }) => [number, { key: ballot_key, weight }]));
}

/**
 * Return the members and cards that could vote; null, and a finding, if they are named falsely.
 *
 * @param {import("./reader.js").RecordReader} reader
 * @param {import("../formats/meeting.js").Meeting} meeting
 * @param {Map<number, {ballot_key: string, group: string, weight: number}>} voters
 * @returns {Promise<Electorate | null>}
 */
async function readMeetingElectorate(reader, meeting, voters) {
  const rows = reader.read("actions.jsonl", () => /** @type {any[]} */ (reader.rows("actions.jsonl").map(fromJson)));
  if (!rows) return null;
  if (!matchesRoll(reader.definition, voters) || !(await isOpenedByOfficer(reader.definition, rows))) {
    reader.report("entitled-wrong");
    return null;
  }
  return new Map([...ballotWeights(meeting)].map(([number, weight]) => [number, { key: voters.get(number)?.ballot_key ?? "", weight }]));
}

/**
 * Check that a different voter of the electorate has signed each ballot. Reports the first that fails.
 *
 * @param {import("./reader.js").RecordReader} reader
 * @param {import("./board.js").Board} board
 * @param {Electorate} electorate
 * @param {(part: number) => void} progress
 */
export async function checkBallots(reader, { rows, signers }, electorate, progress) {
  const { definition } = reader;
  const isValid = (/** @type {number} */ at) => {
    const row = rows[at];
    const voter = electorate.get(row.number);
    const isEntitled = voter?.key === row.key && voter.weight === row.weight && row.number > (rows[at - 1]?.number ?? 0);
    return isEntitled && row.ballot.length === entryBytes(definition, 0) && isSignedByVoter(definition, row);
  };
  for (let from = 0; from < rows.length; from += BATCH_SIZE) {
    progress(from / rows.length);
    const batch = await Promise.all(rows.slice(from, from + BATCH_SIZE).map((_, at) => isValid(from + at)));
    if (batch.includes(false)) {
      reader.report("ballot-invalid", { row: from + batch.indexOf(false) + 1 }, signers);
      return;
    }
  }
}

// @ts-check
/** Files that the voter can save. The page never starts a download by itself. */

import { writeBallotFile } from "../voter/ballot_file.js";
import { saveFile } from "./dom.js";

const MAX_NAME_CHARACTERS = 60;

/**
 * Let the browser save a ballot file.
 *
 * @param {import("../voter/ballot_file.js").Ballot} ballot
 */
export const saveBallot = async (ballot) =>
  saveFile(`${fileName(ballot.definition.title)}.ballot`, await writeBallotFile(ballot));

/** Return a file name for an election, without an extension. @param {string} title */
export const fileName = (title) =>
  [...title.replace(/[^\p{L}\p{M}\p{N}_.-]+/gu, "-").replace(/^[-.]+|[-.]+$/g, "")]
    .slice(0, MAX_NAME_CHARACTERS)
    .join("") || "election";

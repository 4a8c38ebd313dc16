//! Gives the history of a chaos run to Porcupine: `judge-history chaos-report/history.jsonl`.
//!
//! It shares no code with Quorate's own checker. The exit status is 0 if the history is
//! linearizable, 1 if it is not, and 2 if there is no verdict.

mod history;
mod model;

use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use porcupine_rs::{CheckResult, Operation, check_operations_timeout};

use crate::history::{Call, group_by_election, read_calls};
use crate::model::{Voting, operation};

/// The search can take exponential time, so each history has a limit.
const TIMEOUT: Duration = Duration::from_secs(60);

#[derive(Default)]
struct Verdicts {
    accepted: usize,
    rejected: usize,
    undecided: usize,
}

impl Verdicts {
    /// Judges one history, and returns whether Porcupine accepts it.
    fn judge(&mut self, subject: &str, operations: &[Operation<Voting>]) -> bool {
        let result = check_operations_timeout(operations, TIMEOUT);
        match result {
            CheckResult::Ok => self.accepted += 1,
            CheckResult::Illegal => {
                self.rejected += 1;
                println!("not linearizable: {subject}");
            }
            CheckResult::Unknown => {
                self.undecided += 1;
                println!("undecided: {subject}");
            }
        }
        result == CheckResult::Ok
    }
}

fn operations(calls: &[&Call]) -> Result<Vec<Operation<Voting>>> {
    calls
        .iter()
        .filter_map(|call| operation(call).transpose())
        .collect()
}

fn judge_file(path: &Path) -> Result<Verdicts> {
    let calls = read_calls(path).with_context(|| format!("cannot read {}", path.display()))?;
    let mut verdicts = Verdicts::default();
    for (name, election) in group_by_election(&calls) {
        let life = operations(&election.life)?;
        // Each voter's history contains the election's, and would only repeat its verdict.
        if !verdicts.judge(&format!("the life of {name}"), &life) {
            continue;
        }
        for (voter, calls) in &election.voters {
            let mut history = operations(calls)?;
            history.extend_from_slice(&life);
            verdicts.judge(&format!("{voter}'s ballot in {name}"), &history);
        }
    }
    Ok(verdicts)
}

fn run() -> Result<ExitCode> {
    let path = std::env::args_os()
        .nth(1)
        .context("usage: judge-history chaos-report/history.jsonl")?;
    let Verdicts {
        accepted,
        rejected,
        undecided,
    } = judge_file(Path::new(&path))?;
    println!("histories: {accepted} linearizable, {rejected} not, {undecided} undecided");
    if rejected > 0 {
        return Ok(ExitCode::FAILURE);
    }
    ensure!(undecided == 0, "Porcupine ran out of time");
    ensure!(accepted > 0, "the file has no calls to judge");
    Ok(ExitCode::SUCCESS)
}

fn main() -> ExitCode {
    run().unwrap_or_else(|error| {
        eprintln!("error: {error:#}");
        ExitCode::from(2)
    })
}

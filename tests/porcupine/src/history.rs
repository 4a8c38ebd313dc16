//! Reading `history.jsonl`, and splitting it into the small histories that are judged.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use serde::Deserialize;

/// One line of `history.jsonl`. `Op` in the chaos run's `records.py` describes the fields.
#[derive(Debug, Deserialize)]
pub struct Call {
    pub kind: String,
    pub outcome: String,
    pub start_s: f64,
    pub end_s: f64,
    pub election: String,
    pub voter: String,
    pub request_id: String,
    pub end_us: i64,
}

/// The calls about one election.
#[derive(Default)]
pub struct Election<'a> {
    /// The creations, the extensions, and the reads of its state and results.
    pub life: Vec<&'a Call>,
    /// Each voter's casts and checks.
    pub voters: BTreeMap<&'a str, Vec<&'a Call>>,
}

pub fn read_calls(path: &Path) -> Result<Vec<Call>> {
    let text = fs::read_to_string(path)?;
    let mut calls = Vec::new();
    for (index, line) in text.lines().enumerate() {
        let call = serde_json::from_str(line).with_context(|| format!("line {}", index + 1))?;
        calls.push(call);
    }
    Ok(calls)
}

/// Groups the calls by election. The model has no registrations and no withdrawn elections.
pub fn group_by_election(calls: &[Call]) -> BTreeMap<&str, Election<'_>> {
    let withdrawn: BTreeSet<&str> = calls
        .iter()
        .filter(|call| call.kind == "withdraw")
        .map(|call| call.election.as_str())
        .collect();
    let mut elections = BTreeMap::<&str, Election>::new();
    for call in calls {
        if call.kind == "register" || withdrawn.contains(call.election.as_str()) {
            continue;
        }
        let election = elections.entry(&call.election).or_default();
        match call.kind.as_str() {
            "cast" | "check" => election.voters.entry(&call.voter).or_default().push(call),
            _ => election.life.push(call),
        }
    }
    elections
}

//! How one election and one voter's ballot behave when calls come one at a time.
//!
//! The model follows the outcomes in `election.proto` and `ballot.proto`. It has no clock, so an
//! open election closes when the first answer needs it closed.

use anyhow::{Result, bail};
use porcupine_rs::{Model, Operation};

use crate::history::Call;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Phase {
    #[default]
    Absent,
    Open,
    Closed,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct State {
    phase: Phase,
    end_us: i64,
    /// The id of the request that created the election.
    creation: Option<String>,
    /// The id of the voter's counted ballot.
    ballot: Option<String>,
}

/// What a call did, by its answer. A repeated request has the same id, and changes nothing more.
#[derive(Clone, Debug)]
pub enum Step {
    Create {
        id: String,
        end_us: i64,
    },
    NameTaken {
        id: String,
    },
    Extend {
        end_us: i64,
    },
    Cast {
        id: String,
    },
    AlreadyCast {
        id: String,
    },
    ReadCounted {
        id: String,
    },
    /// The ballot is not counted, and the election is in this phase, if the answer shows one.
    ReadNotCounted {
        id: String,
        phase: Option<Phase>,
    },
    ReadPhase {
        phase: Phase,
        end_us: Option<i64>,
    },
    ReadExists,
    /// A change that got no answer. It happens if the state allows it.
    Unanswered(Box<Step>),
}

#[derive(Clone, Debug)]
pub struct Voting;

impl Model for Voting {
    type State = State;
    type Op = Step;
    type Metadata = ();

    fn init() -> State {
        State::default()
    }

    fn step(state: &State, step: &Step) -> (bool, State) {
        let mut next = state.clone();
        let is_possible = next.apply(step);
        (is_possible, next)
    }
}

impl State {
    /// Takes a step, or returns false and leaves the state as it is.
    fn apply(&mut self, step: &Step) -> bool {
        let exists = self.phase != Phase::Absent;
        let is_open = self.phase == Phase::Open;
        match step {
            Step::Create { id, end_us } if !exists => {
                self.phase = Phase::Open;
                self.end_us = *end_us;
                self.creation = Some(id.clone());
                true
            }
            Step::Create { id, .. } => self.creation.as_ref() == Some(id),
            Step::NameTaken { id } => exists && self.creation.as_ref() != Some(id),
            Step::Extend { end_us } if is_open && *end_us > self.end_us => {
                self.end_us = *end_us;
                true
            }
            Step::Extend { end_us } => *end_us <= self.end_us,
            Step::Cast { id } if is_open && self.ballot.is_none() => {
                self.ballot = Some(id.clone());
                true
            }
            Step::Cast { id } | Step::ReadCounted { id } => self.has_counted(id),
            Step::AlreadyCast { id } => is_open && self.ballot.is_some() && !self.has_counted(id),
            Step::ReadNotCounted { id, phase } => {
                !self.has_counted(id) && phase.map_or(exists, |phase| self.reach(phase))
            }
            Step::ReadPhase { phase, end_us } => {
                end_us.is_none_or(|end_us| end_us == self.end_us) && self.reach(*phase)
            }
            Step::ReadExists => exists,
            Step::Unanswered(change) => {
                self.apply(change);
                true
            }
        }
    }

    fn has_counted(&self, id: &str) -> bool {
        self.ballot.as_deref() == Some(id)
    }

    /// Returns whether the election is in a phase, after closing it if that is needed.
    fn reach(&mut self, phase: Phase) -> bool {
        if self.phase == Phase::Open && phase == Phase::Closed {
            self.phase = Phase::Closed;
        }
        self.phase == phase
    }
}

/// Returns a call as Porcupine takes it, or None if it had no effect and showed nothing.
pub fn operation(call: &Call) -> Result<Option<Operation<Voting>>> {
    let Some(step) = step_of(call)? else {
        return Ok(None);
    };
    // An unanswered change may happen at any later time. After all other calls, it is as good as never.
    let return_time = match step {
        Step::Unanswered(_) => i64::MAX,
        _ => nanoseconds(call.end_s),
    };
    Ok(Some(Operation {
        client_id: None,
        call_time: nanoseconds(call.start_s),
        return_time,
        op: step,
        metadata: None,
    }))
}

fn nanoseconds(seconds: f64) -> i64 {
    (seconds * 1e9) as i64
}

fn step_of(call: &Call) -> Result<Option<Step>> {
    let id = call.request_id.clone();
    let end_us = call.end_us;
    let unanswered = |change| Step::Unanswered(Box::new(change));
    let read = |phase, end_us| Step::ReadPhase { phase, end_us };
    let not_counted = |id, phase| Step::ReadNotCounted { id, phase };
    let step = match (call.kind.as_str(), call.outcome.as_str()) {
        ("create", "CREATED") => Step::Create { id, end_us },
        ("create", "UNKNOWN") => unanswered(Step::Create { id, end_us }),
        ("create", "NAME_TAKEN") => Step::NameTaken { id },
        ("extend", "EXTENDED") => Step::Extend { end_us },
        ("extend", "UNKNOWN") => unanswered(Step::Extend { end_us }),
        ("extend", "END_TIME_NOT_LATER" | "TOO_MANY_EXTENSIONS") => read(Phase::Open, None),
        // A node may say ELECTION_CLOSED by its own clock, a moment before the election closes.
        ("extend", "ELECTION_CLOSED" | "NOT_CREATOR") => Step::ReadExists,
        ("cast", "ELECTION_CLOSED" | "GROUP_NOT_ALLOWED") => not_counted(id, None),
        ("cast", "COUNTED") => Step::Cast { id },
        ("cast", "UNKNOWN") => unanswered(Step::Cast { id }),
        ("cast", "ALREADY_CAST") => Step::AlreadyCast { id },
        ("check", "COUNTED") => Step::ReadCounted { id },
        ("check", "NOT_COUNTED_YET") => not_counted(id, Some(Phase::Open)),
        ("check", "NOT_COUNTED") => not_counted(id, Some(Phase::Closed)),
        ("election", "OPEN") => read(Phase::Open, Some(end_us)),
        ("election", "CLOSED") => read(Phase::Closed, Some(end_us)),
        ("results", "ELECTION_OPEN") => read(Phase::Open, None),
        ("results", "AVAILABLE") => read(Phase::Closed, None),
        (_, "NOT_FOUND" | "ELECTION_NOT_FOUND") => read(Phase::Absent, None),
        (_, "NOT_DONE" | "UNKNOWN" | "INVALID_TOKEN" | "END_TIME_INVALID") => return Ok(None),
        (kind, outcome) => bail!("the model has no rule for a call {kind:?} answered {outcome:?}"),
    };
    Ok(Some(step))
}

"""The methods and limits of `quorate.v1.BatchService`, on which clients and nodes agree."""

BATCHED_METHODS = {
    "AuthService": ("GetChallenge", "Authenticate", "GetMyEntry"),
    "BallotService": ("CastBallot", "CheckBallot"),
    "ElectionService": ("GetElection", "ListMyElections"),
    "MeetingService": ("CheckIn", "GetMyMeeting"),
    "SealedBallotService": ("CastSealedBallot",),
}
"""The calls that a web server makes for each voter, by their service in `quorate.v1`."""

MAX_UNANSWERED_CALLS = 100  # per connection, as many as unary calls
MAX_BATCH_BYTES = 64 * 1024  # of a message to a node
MAX_TIMEOUT_MS = 20_000  # longer than a call can wait in a queue and then run

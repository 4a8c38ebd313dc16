"""The outcome of a command: a value, never an exception."""

import enum


@enum.unique
class Outcome(enum.IntEnum):
    """Acceptance, or the first rejection that applies. Rejections are in the order of checking.

    The numbers are stored in snapshots: never renumber, only add.

    Where a docstring below begins with a name such as RegisterVoter, only that command gets it.
    """

    ACCEPTED = 1
    REPLACED = 2
    """RegisterVoter: accepted, and a registration under that name was replaced."""
    ANNULLED = 3
    """WithdrawElection: accepted, and ballots that had been cast are void."""

    MALFORMED = 10
    """A request id, member list or command that no correct node proposes."""
    REQUEST_ID_REUSED = 30
    """An accepted request with this id asked for something else."""
    ELECTION_WITHDRAWN = 31
    """CreateElection: this request did create it, and an officer has withdrawn it."""
    INVALID_TOKEN = 11
    """The bearer is not on the roll, or the key that the token was made for is gone."""
    NOT_A_CREATOR = 32
    """Only other groups may create elections."""
    GROUPS_OR_CHOICES_MISSING = 12
    NAME_INVALID = 13
    GROUP_INVALID = 14
    PUBLIC_KEY_INVALID = 15
    CHOICES_INVALID = 16
    REASON_INVALID = 39
    BALLOT_PAPER_TOO_LARGE = 33
    VOTER_NOT_FOUND = 17
    ELECTION_NOT_FOUND = 18
    ELECTION_ANNULLED = 34
    GROUP_NOT_ALLOWED = 19
    NOT_CREATOR = 20
    ELECTION_CLOSED = 21
    END_TIME_INVALID = 22
    END_TIME_NOT_LATER = 23
    NAME_TAKEN = 24
    ALREADY_CAST = 25
    CHOICE_NOT_FOUND = 26
    ROLL_FULL = 27
    TOO_MANY_ELECTIONS = 28
    TOO_MUCH_TEXT = 35
    TOO_MANY_OPEN = 36
    """The creator has reached the limit of open elections."""
    TOO_MANY_OF_CREATOR = 37
    """The creator's quota of elections is used up."""
    TOO_MUCH_TEXT_OF_CREATOR = 38
    """The creator's quota of text is used up."""
    TOO_MANY_EXTENSIONS = 29

    LOG_FULL = 40
    """The audit log is full, so officers can do nothing more."""
    DRAFT_NOT_FOUND = 41
    DRAFT_CHANGED = 42
    """The draft differs from the one that the officer saw."""
    TOO_MANY_DRAFTS = 43
    END_TIME_PASSED = 44
    NOT_BY_HAND = 45
    """The definition does not allow closing or publishing by hand."""
    ELECTION_OPEN = 46
    """The election is not closed, or not counted yet."""
    ELECTION_NOT_OPEN = 47
    """The election is announced, but voting has not started."""
    VOTE_INVALID = 48
    RESULT_DIFFERS = 49
    """Another member reported a different result."""

    # Withdrawals of candidates, and casting votes.
    QUESTION_NOT_FOUND = 50
    NOT_A_CANDIDATE = 51
    ALREADY_WITHDRAWN = 52
    NOT_TIED = 53
    """The question's result does not wait for a casting vote."""
    CASTING_VOTE_GIVEN = 54

    # The signed roll: its batches, and the keys that voters replace.
    CLUSTER_DIFFERS = 60
    """It was signed for another cluster."""
    SEQ_TAKEN = 61
    """Another batch came first. This one must be signed again, with that one as its predecessor."""
    SIGNATURE_INVALID = 62
    ACT_INVALID = 63
    """A change is malformed, or its batch changes the same voter twice."""
    NUMBER_TAKEN = 64
    NUMBER_UNKNOWN = 65
    """No voter on the signed roll has this number now."""
    KEY_TAKEN = 66
    """A key may appear on the signed roll only once, former keys included."""
    WEIGHT_INVALID = 67
    VERSION_WRONG = 68
    """The version is not that of the voter's next key pair."""
    KEYS_ARE_HERS = 69
    """The voter made their own keys, and nobody else may replace them."""
    TOO_MANY_KEYS = 70
    """The voter has reached the limit of key replacements."""
    ON_SIGNED_ROLL = 71
    """RegisterVoter, UnregisterVoter: only a signed batch can change this voter."""

    # Sealed elections.
    KEY_REPLACED = 72
    """The ballot was not signed with the voter's current key."""
    ROLL_FROZEN = 73
    """The signed roll is frozen for a sealed election."""
    ROLL_DIFFERS = 74
    """The roll has changed since the officer saw it."""
    HAS_CAST = 76
    """The voter has cast a ballot, so their keys stay for now, and they get no paper."""
    ACT_REFUSED = 75
    """The action breaks a rule of sealed elections. The node explains which."""

    # Meetings. `quorate/v1/office.proto` and `meeting.proto` explain each.
    MEETING_NOT_FOUND = 80
    MEETING_NOT_OPEN = 81
    MEETING_ENDED = 82
    MEETING_IN_USE = 83
    VOTE_OPENED = 84
    ANOTHER_VOTE_OPEN = 85
    ATTENDANCE_DIFFERS = 86
    NOBODY_ENTITLED = 87
    NOT_A_MEMBER = 88
    PROXY_LIMIT = 89
    PROXY_CHAIN = 90
    PROXY_EXISTS = 91
    PROXY_NOT_FOUND = 92
    CARD_INVALID = 93
    MEETING_FULL = 94
    AT_DOOR_ONLY = 95
    NOT_ENTITLED = 96

    # Deleting an election's ballots. `quorate/v1/office.proto` explains all but the last.
    ELECTION_DELETED = 100
    NOT_FINAL = 101
    AWAITS_CASTING_VOTE = 102
    MEETING_NOT_ENDED = 103
    RESULT_TOO_LARGE = 104
    NOT_EXPIRED = 105
    """ExpireElection: the retention period has not passed by the cluster clock, or is off."""

    VOTER_IN_ELECTION = 110
    """Erasure: the person takes part in an election or a meeting that is not over."""

    # Electorates and corrections. `quorate/v1/roll.proto` and `office.proto` explain each.
    TOO_MANY_LATECOMERS = 130
    ELECTION_OVER = 131
    TOO_MANY_NOTICES = 132
    HAS_NOT_CAST = 133
    ALREADY_DISPUTED = 134
    NO_RESULT = 135
    RESULT_NOT_FINAL = 136
    TOO_MANY_REMARKS = 137

    # Paper ballots and shows of hands. `quorate/v1/office.proto` explains all but the first.
    ON_PAPER = 140
    """A ballot's number is marked for paper."""
    NO_PAPER = 141
    ALREADY_MARKED = 142
    HAS_OWN_KEYS = 143
    TOO_MANY_MARKS = 144
    TOO_MANY_PAPERS = 145
    PAPERS_DIFFER = 146
    TOO_MANY_HANDS = 147

    # Write-ins. `quorate/v1/office.proto` explains each.
    AWAITS_WRITE_INS = 150
    WRITE_INS_REVIEWED = 151

    NOT_HELD = 160
    """Reopening: no restore holds the election, or it is a meeting's vote."""

    # Documents. `quorate/v1/office.proto` explains each.
    DOCUMENT_EXISTS = 170
    DOCUMENT_NOT_FOUND = 171
    TOO_MANY_DOCUMENTS = 172

    # The officers' store. `quorate/v1/store.proto` explains each.
    LEASE_NOT_HELD = 120
    REVISION_DIFFERS = 121
    PARTS_MISSING = 122
    STORE_FULL = 123

    @property
    def is_acceptance(self) -> bool:
        """Whether the command changed the state, now or when it was first applied."""
        return self in (Outcome.ACCEPTED, Outcome.REPLACED, Outcome.ANNULLED)

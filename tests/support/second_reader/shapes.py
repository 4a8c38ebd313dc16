"""The members of every object, and their kinds; see `basis.fits`."""

HEAD = {"count": "n", "root": 32}
BY_NODE = [{"node": "p", "signature": 64}]
BY_TRUSTEE = [{"signature": 64, "trustee": "p"}]
ROW = {"at": "n", "by": "b", "id": "b", "object": "any", "signature": "b", "what": "s"}
ROW |= {"officer?": "s"}
PARTS = ("excluded", "members", "present", "represented", "voting")
ENTITLED = {
    "excluded": ["p"], "meeting": 16, "presence": {name: ["n"] for name in PARTS}, "present": ["p"],
    "proxies": [["p"]], "revision": "n", "version": "n", "weights": [["p"]], "guests?": ["p"],
}  # fmt: skip
DEFINITION = {
    "auditors": [{"key": 32, "name": "s"}], "ca": 32, "classes": [{"holders": "p", "weight": "p"}],
    "cluster": 16, "complaints": "n", "election": 16, "ends": "n", "groups": ["s"],
    "late_roll": "f", "min_cast": "p", "min_class": "p",
    "nodes": [{"name": "s", "receipt_key": 32}], "opening_days": "n", "opens": "n",
    "description?": "s", "other_cas?": ["b"], "padded": "p", "page?": 32, "questions": "any",
    "reissues": "n", "roll": HEAD, "salt": 16, "small": "s", "suite": "any", "title": "s",
    "trustees": [{"deposit_key": 32, "name": "s", "opening_key": 32, "signing_key": 32}],
    "version": "n", "wait_board": "n", "wait_last": "n", "close_by_hand?": "f",
    "key_holder?": "s", "by_heads?": "f", "weight_unit?": "s",
    "meeting?": {"by_heads?": "f", "chair": 32, "entitled": ENTITLED, "signature": 64},
}  # fmt: skip
OF_ROLLS = ("by_heads?", "late_roll", "reissues", "roll")
WITH_ELECTORATE = {name: kind for name, kind in DEFINITION.items() if name not in OF_ROLLS} | {
    "audience?": 32, "codes": "s", "electorate": HEAD, "latecomers": "n",
    "officers_see_voters?": "f", "paper?": "p",
}  # fmt: skip
ACCOUNT = {
    "after": 32, "before": 32, "by": "p", "copies": [{"count": "p", "entry": "b"}],
    "helpers": BY_TRUSTEE, "kept": "n", "layer": "p", "signature": 64, "surplus": "n",
    "taken": "n", "unopened": ["b"], "weight": "p",
}  # fmt: skip
ACTS = {
    "freeze": {"id": 16, "roll": HEAD}, "thaw": {"id": 16}, "announce": {"election": 32},
    "extend": {"election": 32, "ends": "n"}, "close": {"election": 32},
    "close-early": {"election": 32},
    "restored": {"election": 32, "node": "p"}, "lengthen": {"election": 32, "opening_days": "n"},
    "differs": {"ballot": "b", "election": 32, "key": 32, "node": "p", "proof": "any",
                "signature": 64},
    "seen": {"auditor": "p", "election": 32, "signature": 64, "step": 32, "time": "n"},
    "lost": {"by": "p", "election": 32, "layer": "p", "signature": 64, "step": 32},
    "here": {"election": 32, "layer": "p", "lost": 16, "signature": 64},
    "go-on": {"election": 32, "evidence": [32], "layer": "p", "step": 32},
    "page": {"election": 32, "hash": 32}, "outcome": {"election": 32, "hash": 32},
    "confirm": {"election": 32, "hash": 32}, "annul": {"election": 32, "reason": "s"},
    "withdraw-candidate": {"election": 32, "question": "s", "withdrawn": "s"},
    "casting-vote": {"election": 32, "question": "s", "vote": "s"},
    "write-ins": {"election": 32,
                  "questions": [{"accepted": [["s"]], "question": "s", "result": "any"}]},
    "notice": {"election": 32, "text": "s"}, "disputed": {"election": 32, "number": "p"},
    "paper": {"election": 32, "key": 32, "number": "p"},
    "paper-done": {"election": 32, "marks": "n", "papers": "n"},
}  # fmt: skip
CALLS = {"annul", "creators", "register", "roll", "unregister"}
CLUSTERS = {"close", "restored", "differs", "seen", "here"}

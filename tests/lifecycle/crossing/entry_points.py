"""Ties the table to the product's kinds of vote, and to its routes and commands for a vote.

A new one fails a quick test until it is here. If people use a route or command with every kind of
vote, give it a verb. Otherwise list it with the reason why it has none.
"""

BY_VOTE_KIND = {
    "DRAFT": "ordinary secret trustees ordinary-set secret-set",
    "ELECTION": "ordinary secret trustees advance secret-advance run-off secret-run-off"
    " district-run-off",
    "DECISION": "decision conflict",
    "SET": "ordinary-set secret-set",
    "PART": "ordinary-set secret-set district-run-off",
    "MEETING": "meeting secret-meeting",
    "MEETING_VOTE": "meeting secret-meeting",
}
"""By the name of each of the office's `VoteKind`s, the kinds of the table in which it occurs."""

COMMAND_GROUPS = "document", "election", "mail", "meeting", "paper", "record"
OTHER_SUBJECTS = (
    "/about /answer /booth /clock /door /going-public /hall /help /looks /members-portal"
    " /nominations /off-site-backups /practice /preflight /roll /settings /small-print"
    " /voter /welcome"
)
"""The first segments of the desk's routes that are not about one vote."""

BY_VERB = {
    "preview": """
        /draft/new /draft/write /draft /districts /sealed /secret /ballot
        /decision/new /decision/check /meeting/settings /meeting/vote
        election:draft election:show meeting:create meeting:show
    """,
    "invite": """
        /draft/announce /districts/announce /secret/backup /secret/announce /decision/open
        /sealed/go-on /sealed/paper /sealed/take /meeting/secret /mail /mail/write
        election:announce election:decide election:freeze election:collect meeting:key mail:invite
    """,
    "document": """
        /documents /documents/attach /documents/withdraw /documents/file
        document:attach document:withdraw
    """,
    "admit": "/election/member /election/admit election:admit",
    "replace-code": "/election/replace /meeting/codes election:replace-code",
    "letter": "/letters /letters/print /letters/table",
    "remind": "/meeting /meeting/begin /meeting/open mail:remind meeting:begin meeting:open",
    "extend": "/election/extend election:extend mail:extension",
    "paper": "/paper /paper/mark /paper/print /paper/ballots paper:mark",
    "close": "/election/close /meeting/close election:close meeting:close",
    "count": """
        /paper/count /paper/add /paper/summary /paper/finish /paper/finish-unmarked
        /secret/open /hand-in /election/publish
        paper:enter paper:finish election:open election:hand-in election:publish
    """,
    "result": "/election /result election:result mail:results --format=table",
    "csv": "/result.{form:str} --format=csv",
    "html": "--format=html",
    "json": "--format=json",
    "voters": """
        /election/voters /meeting/attendance election:voters election:codes election:electorate
    """,
    "record": "/record /record/parts",
    "certificate": "/certificate election:certificate",
    "audit": "record:fetch",
    "run-off": "/election/runoff /meeting/runoff election:runoff meeting:runoff",
    "fill-seat": "/election/seat election:fill-seat meeting:fill-seat",
    "remark": """
        /election/confirm /meeting/end /election/remark
        election:confirm meeting:end election:remark
    """,
    "copy": "/meetings",
    "annul": "/election/annul /meeting/annul election:annul meeting:annul mail:cancellation",
    "erase": "/voter/erase",
    "delete": "/election/delete election:delete",
    "log": "/log",
}
"""By verb, the routes, the commands as GROUP:COMMAND, and the formats of a result that it uses."""

WITHOUT_VERB = {
    "They only show something. The pages' links to them are followed": """
        / /log.json /caveats /decisions /decisions.csv /decisions/print /draft/templates /draft/edit
        /sealed/edit /turnout /mail/outbox
        /mail/saved /paper/marks /secret/key /meeting/minutes /meeting/projector /check
    """,
    "They only list or print": """
        election:list election:mine election:watch election:status
        election:link election:freezes document:list document:get
        paper:marks mail:status meeting:example meeting:list meeting:result meeting:minutes
    """,
    "A page's script or image asks for them": """
        /announcing /announcing/now /election/now /turnout/now /draft/preview /attachments/{digest}
    """,
    "They act on a draft, before there is a vote": """
        /draft/discard /districts/discard /districts/finish /sealed/discard /decision/change
        /review /cast /meeting/delete /meeting/vote/delete /meeting/vote/keep /meeting/rehearse
        election:create election:drafts election:thaw mail:notice
        /meeting/withdraw /paper/planned
        meeting:add meeting:reword meeting:remove meeting:roll-call meeting:delete meeting:withdraw
    """,
    "They act on a mailing, whatever the vote": """
        /mail/bounces /mail/dismiss /mail/pause /mail/resend /mail/retry /mail/schedule
        /election/resend /election/pack-mail /election/forget-mail
        mail:resend mail:retry mail:test mail:schedule mail:pack mail:forget
    """,
    "They need a question with a certain rule": """
        /election/casting-vote /election/write-ins /meeting/casting-vote /meeting/publish
        election:casting-vote election:write-ins
    """,
    "They need 20 ballots, so a test of their own has a larger club": "--format=blt --format=abif",
    "They are rarer corrections, which the lifecycle's stories make": """
        /election/dispute /election/notice /election/withdraw /election/disclose
        /meeting/dispute /meeting/disclose
        election:dispute election:notice election:withdraw-candidate election:disclose
        meeting:dispute meeting:disclose mail:correction
    """,
    "They are another way to the same end as a verb's": """
        /paper/find /paper/slips /paper/totals /paper/remove meeting:replace-code
        /election/seat-remark
    """,
    "They follow a restore": """
        /restored /restored/again /restored/done /election/reopen
        election:restored election:reopen election:resume mail:restore
    """,
    "They concern a secret ballot's keys, trustees or witnesses": """
        /secret/again /secret/restore /secret/restore-draft /secret/sheet /election/page
        /sealed/in-spite /sealed/lengthen /sealed/lost
        /trustees/invite /trustees/lost /trustees/new-link /trustees/remind
        /meeting/secret/backup /meeting/secret/delete /meeting/secret/renew
        /meeting/secret/restore /meeting/secret/sheet /meeting/secret/tellers /meeting/secret/test
        election:trustees election:page election:declare-lost election:proceed
        election:extend-opening record:witness
    """,
    "Only a meeting has them": """
        mail:minutes
        /meeting/add /meeting/allow-paper /meeting/check /meeting/code
        /meeting/door /meeting/find /meeting/frame /meeting/hands /meeting/instructions
        /meeting/members /meeting/notes /meeting/proxies /meeting/proxy /meeting/proxy-form
        /meeting/proxy/revoke /meeting/repeat /meeting/request /meeting/request/refuse
        /meeting/requests /meeting/show
        meeting:check-in meeting:check-out meeting:proxy meeting:revoke-proxy meeting:attendance
        meeting:link meeting:hands meeting:repeat meeting:audit
    """,
    "They concern all elections, or those that voters create": """
        /election/take-over election:take-over election:creators election:retention
    """,
}
"""By the reason why they have no verb, the other routes, commands and formats."""

"""What happens to an organisation, and how often.

A step takes the `World` and its `Choices`. It acts through `world.officer` or as a voter, and
changes the model to match. It raises NothingToDoError before it does anything, or not at all.
"""

from lifecycle.steps import (
    absence,
    annulments,
    board,
    changes,
    clocks,
    conventions,
    corrections,
    disclosures,
    elections,
    mail,
    meetings,
    members,
    paper,
    races,
    recovery,
    runoffs,
    sign_in,
    write_ins,
)

FREQUENCIES = {
    members.import_list: 5,
    members.add_member: 3,
    members.edit_member: 3,
    members.remove_member: 2,
    members.new_code: 3,
    races.two_officers: 2,
    members.erase: 2,
    mail.close_mailbox: 1,
    mail.remind: 1,
    mail.resend: 1,
    mail.fresh_codes: 1,
    elections.announce: 5,
    elections.vote: 2,
    elections.extend: 1,
    elections.close: 1,
    elections.count: 6,
    elections.confirm: 2,
    elections.annul: 1,
    elections.delete: 2,
    elections.pass_time: 3,
    paper.mark: 1,
    meetings.call_meeting: 2,
    meetings.come_and_go: 2,
    meetings.proxy: 3,
    meetings.put_to_vote: 5,
    meetings.end_meeting: 2,
    paper.lose_desk: 1,
    recovery.back_up: 1,
    recovery.restore: 1,
}
"""How often a seed draws each step. Another number or order gives every seed another story."""
SCRIPTED = (
    absence.call_for_proxies,
    absence.send_apologies,
    absence.follow_instructions,
    annulments.annul_at_once,
    annulments.mail_cancellation,
    board.name_board,
    board.decide_by_mail,
    changes.move_meeting,
    clocks.wrong_clock,
    conventions.set_conventions,
    conventions.share_office,
    corrections.add_remarks,
    disclosures.host_desk,
    disclosures.take_code,
    meetings.amend_motion,
    runoffs.hold_runoff,
    sign_in.offer_sign_in,
    recovery.back_up_off_site,
    recovery.restore_with_more_time,
    recovery.make_up,
    write_ins.review_write_ins,
)
"""No seed draws these: the model knows their outcome only after certain other steps."""
STEPS = {step.__name__: step for step in (members.found, *FREQUENCIES, *SCRIPTED, recovery.wind_up)}

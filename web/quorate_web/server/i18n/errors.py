"""The pages' wording of errors and warnings from the lower layers, by their stable code.

Those messages are written for a terminal and name flags and commands. Each one that an officer can
meet at the desk is a `Message` with a code, and has a text here.
"""

from collections.abc import Mapping, Sequence

from quorate_common.messages import Message
from quorate_proto.v1.election_pb2 import Election
from quorate_proto.v1.office_pb2 import Draft
from quorate_web.server.i18n import Text, lazy

ERROR_TEXTS: Mapping[str, Text] = {
    # The practice election
    "practice-roll-frozen": lazy(
        "The members cannot change during a sealed election. Try again when it has ended."
    ),
    "practice-group": lazy("Nobody can join or leave the group of the sample members."),
    "practice-refused": lazy("A step of the practice failed (%(outcome)s). Try again."),
    # Officers' accounts at a hosted desk
    "officer-name-invalid": lazy(
        "Enter a name of up to %(most)s characters. Use letters of one alphabet, digits, spaces, "
        "full stops, commas, hyphens and apostrophes."
    ),
    "officer-name-reserved": lazy("“%(name)s” is reserved. Enter the person's own name."),
    "officer-name-taken": lazy(
        "There is an officer named “%(name)s” already. Add something that tells the two apart."
    ),
    "officer-unknown": lazy("This officer has been removed."),
    "officer-locked-out": lazy(
        "That would lock you out. Add another passkey or another officer first."
    ),
    "officers-full": lazy(
        "A desk has at most %(most)s officers and invitations. Remove one first."
    ),
    "passkeys-full": lazy("You can have at most %(most)s passkeys. Remove one first."),
    "passkey-known": lazy("This passkey is registered already."),
    # A meeting's members and votes
    "member-unknown": lazy("No member of the meeting matches “%(text)s”."),
    "member-ambiguous": lazy(
        "“%(text)s” matches several members, such as %(names)s. Write one of them in full."
    ),
    "vote-unknown": lazy("This vote has been deleted."),
    "vote-without-ballots": lazy("Nobody has voted yet. To stop this vote, annul it."),
    "vote-too-few-ballots": lazy(
        "With fewer than %(least)s ballots, a secret vote cannot be counted. Wait for more, or "
        "annul it."
    ),
    "vote-unfinished": lazy("A vote has no result yet. Finish or annul it first."),
    "vote-uncounted": lazy("Nothing is counted yet."),
    # Secret votes in a meeting
    "meeting-no-charter": lazy("This meeting is not set up for secret votes. Do that first."),
    "charter-unknown": lazy("This meeting's secret votes need a newer version of Quorate."),
    "meeting-key-missing": lazy(
        "The meeting's key is not at this desk. Restore it from its backup, under Secret votes."
    ),
    "tellers-not-ready": lazy("These tellers have not made their keys yet: %(names)s"),
    "tellers-fixed": lazy("The tellers cannot change any more, because members' links name them."),
    "tellers-invalid": lazy("Enter up to %(most)s different names, one on each line."),
    "secret-vote-too-large": lazy(
        "A secret vote in a meeting holds about 10,000 members. Hold this one as an election."
    ),
    "secret-vote-unsigned": lazy(
        "Most servers have not signed this vote yet. It opens when they do. If they were replaced "
        "since you set up secret votes, annul it and vote openly."
    ),
    "secret-vote-too-few": lazy(
        "A secret vote needs at least %(least)s members who vote in person. Proxies do not count "
        "towards that."
    ),
    "secret-vote-rare-weights": lazy(
        "Fewer than %(least)s of those who may vote have the weight %(weights)s, so the result "
        "would show their votes. Choose “Count every ballot”, give everybody one vote, or vote "
        "openly."
    ),
    # A voter list that cannot be read
    "csv-malformed": lazy(
        "Line %(line)s cannot be read as CSV. Check it for a single quotation mark."
    ),
    "csv-empty": lazy("This file is empty."),
    "headings-missing": lazy(
        "Your list has no headings. Add a first line that says what each column is, such as Name "
        "and E-mail."
    ),
    "csv-not-text": lazy("This kind of file cannot be read. Save your list as .xlsx or CSV."),
    "workbook-unreadable": lazy(
        "This workbook is damaged or has a password. Save it again without one."
    ),
    "sheet-unknown": lazy("The file has no such sheet."),
    "sheet-ambiguous": lazy("Several sheets have names: %(sheets)s. Choose one."),
    "sheet-chosen": lazy("Only the sheet %(sheet)s is read."),
    "rows-hidden": lazy("The workbook has hidden rows. They are read like the others."),
    "filter-invalid": lazy("%(filter)s is not a heading and a value, such as Paid=yes."),
    "filter-column-unknown": lazy("There is no column %(column)s. Your list has: %(columns)s"),
    "filter-leaves-nobody": lazy(
        "Nobody meets your condition. The column %(column)s has: %(values)s"
    ),
    "filter-leaves-out": lazy("Members left out by your choice under %(column)s: %(count)s"),
    "csv-remark": lazy("%(text)s is not a member and is skipped."),
    "csv-count-differs": lazy(
        "This line says %(stated)s, but the list has %(count)s. Check that it is complete."
    ),
    "csv-too-many-cells": lazy(
        "The list has too many cells. Copy the rows and columns that you need to a new file."
    ),
    "csv-too-many-errors": lazy("The check stopped after %(most)s errors. Is this the right file?"),
    "csv-mixed-names": lazy(
        "The column %(column)s has a full name on line %(whole)s and part of a name on line "
        "%(part)s. Choose which columns have the names: %(column)s or %(both)s"
    ),
    "csv-duplicate-column": lazy("Two columns are called %(title)s."),
    "csv-unused-columns": lazy("These columns are not used: %(columns)s"),
    "csv-repeated-header": lazy("This line repeats the headings and is skipped."),
    "csv-too-many-cells-in-row": lazy(
        "This line has %(cells)s cells, but there are %(titles)s headings. Put values that "
        "contain a comma in quotation marks."
    ),
    # The organisation's settings, and mail
    "setting-not-a-line": lazy("Enter one line of text, with at most %(most)s characters."),
    "setting-count": lazy("Enter a whole number from 0 to %(most)s."),
    "setting-zone": lazy("There is no time zone called %(zone)s."),
    "setting-logo": lazy("Choose an SVG, PNG, WebP or JPEG file of at most %(most)s KiB."),
    "setting-colour": lazy("Choose a darker colour. White text must be easy to read on it."),
    "setting-no-site": lazy("Enter the address of the voting site in the settings first."),
    "mail-address-invalid": lazy(
        "%(address)s is not an e-mail address. Write it as ada@example.org."
    ),
    "mail-text-too-long": lazy("The text has more than %(most)s characters. Shorten it."),
    "mail-no-account": lazy("Set up your mail account first."),
    "mail-no-password": lazy("Enter the password of %(user)s in the mail settings."),
    "mail-token-failed": lazy("The command for the login token failed: %(reason)s"),
    "mail-unreachable": lazy(
        "%(server)s cannot be reached (%(reason)s). Check its address and port."
    ),
    "mail-no-tls": lazy("%(server)s offers no encryption, so nothing was sent. Try port 465."),
    "mail-untrusted": lazy(
        "The certificate of %(server)s is not trusted, so nothing was sent: %(reason)s"
    ),
    "mail-login-refused": lazy(
        "The mail server refused the login. Check the user name and password: %(reply)s"
    ),
    "mail-no-smtputf8": lazy(
        "The mail server takes no address with special characters before the @."
    ),
    "mail-not-taken": lazy("The mail server did not take the mail: %(reply)s"),
    "mail-busy": lazy("Other mail is being sent. Try again when that has ended."),
    "mail-not-open": lazy("Voting in %(name)s has not begun, so there is nobody to remind."),
    "mail-over": lazy("Voting in %(name)s is over, so nobody is invited or reminded."),
    "mail-meeting": lazy("%(name)s is a meeting. Its only mail is the invitation."),
    "meeting-over": lazy("%(name)s has ended, so nobody is invited."),
    "mail-no-result": lazy("The result of %(name)s is not published."),
    "mail-not-a-recipient": lazy(
        "%(name)s has no e-mail address or no valid code, or may not vote in this election."
    ),
    "mail-too-many-reminders": lazy("You can schedule at most %(most)s reminders."),
    "mail-bounces-unreadable": lazy("Returned mail cannot be read from %(mailbox)s: %(reason)s"),
    "mail-queue-unusable": lazy("The mail queue %(file)s cannot be used: %(reason)s"),
    "renewal-other-election": lazy(
        "New codes would break the links of the election %(name)s, which is under way."
    ),
    "renewal-frozen": lazy(
        "The roll is frozen for this sealed election, so it is too late for new codes."
    ),
    "renewal-refused": lazy("The codes could not be replaced: %(reason)s"),
    "mail-server-invalid": lazy("Write the mail server as %(example)s, without user or password."),
    # One voter of a list
    "name-missing": lazy("The name is missing."),
    "name-invalid": lazy("The name %(name)s: %(problem)s"),
    "group-invalid": lazy("The group %(group)s: %(problem)s"),
    "group-missing": lazy(
        "%(name)s has no group. Add one to your list, or go back to the columns and enter a group "
        "for members without one."
    ),
    "weight-invalid": lazy("The weight %(weight)s is not a whole number from 1 to %(most)s."),
    "spreadsheet-error": lazy("This is an error or a formula from your spreadsheet."),
    "keys-malformed": lazy("A login key and a ballot key are 64 hexadecimal digits each."),
    "key-file-outdated": lazy("%(file)s has no ballot key, because an earlier version made it."),
    "key-file-refused": lazy(
        "%(file)s names a key file, which this desk cannot read. Delete the column “key”."
    ),
    "key-file-invalid": lazy("%(file)s is not a usable key file."),
    "key-duplicate": lazy("A key of %(name)s is already on line %(line)s."),
    "name-unlikely": lazy("%(name)s will be imported as a voter, but does not look like a name."),
    "names-are-numbers": lazy(
        "The names in %(column)s are numbers. If another column has the names, go back and choose "
        "it."
    ),
    "member-number-repeated": lazy(
        "The member number %(number)s is also on line %(line)s. If that is one person, they get "
        "two ballots."
    ),
    "member-lapsed": lazy(
        "%(name)s will be imported, but %(column)s is “%(value)s”. To leave such members out, go "
        "back to the columns and untick that value."
    ),
    "member-expired": lazy("%(name)s will be imported, but %(column)s is in the past."),
    "email-invalid": lazy("%(address)s is not one e-mail address, and is not kept."),
    "email-on-roll": lazy(
        "%(name)s has an e-mail address. Names and groups are stored on the servers, so put the "
        "address in a column called email."
    ),
    "csv-two-names": lazy(
        "%(column)s and %(both)s have different names. Choose the one that you mean."
    ),
    "filter-value-unknown": lazy("Nobody has “%(value)s” in %(column)s, only %(values)s."),
    "email-repeated": lazy(
        "The e-mail address of %(name)s is also on line %(line)s. Its owner would get both codes."
    ),
    "group-default": lazy("Your list has no groups, so new voters join the group %(group)s."),
    "name-differs-in-case": lazy(
        "%(name)s differs from line %(line)s only in upper and lower case."
    ),
    "name-mixed-alphabets": lazy("%(name)s mixes letters of two alphabets, which may look alike."),
    "groups-similar": lazy(
        "The groups %(one)s and %(other)s are nearly the same. An election for one does not "
        "include the other."
    ),
    # A voter list compared with the roll
    "name-shared": lazy(
        "%(name)s is also on line %(line)s, with another member number or address. They are taken"
        " for two people, and each gets a ballot."
    ),
    "name-duplicate": lazy(
        "%(name)s is already on line %(line)s. If that is one person, delete one line. Two people"
        " need different member numbers or e-mail addresses."
    ),
    "maybe-renamed": lazy(
        "%(name)s is new, and %(other)s is on the roll but not in your list. If they are one "
        "person, first correct the name on that member's page, or that person gets two ballots."
    ),
    "key-taken": lazy(
        "A key of %(name)s belongs to %(other)s, who is on the roll. If they are one person, "
        "correct the name on that member's page."
    ),
    "match-assumed": lazy(
        "%(name)s is taken for the member %(other)s, and keeps that code. Check that they are one "
        "person."
    ),
    "membership-skipped": lazy(
        "%(name)s has another membership on line %(line)s, and gets one ballot."
    ),
    "membership-repeated": lazy(
        "%(name)s seems to have another membership on line %(line)s, and would get two ballots. "
        "Keep one line, with the right group and votes. For two people, make the names differ."
    ),
    "cell-empty": lazy("%(name)s has nothing under %(column)s, so %(value)s applies."),
    "column-guessed": lazy("The column %(column)s was recognised by its contents."),
    "weights-unused": lazy(
        "The column %(column)s is not used, so new members get one vote each. If it has their "
        "numbers of votes, go back and choose it."
    ),
    "email-several": lazy("There are several e-mail addresses. Mail goes to %(address)s."),
    "match-unclear": lazy(
        "Is %(name)s the member %(other)s? Their names, member numbers and addresses agree only "
        "in part. If they are one person, edit that member to match your list. If not, add this "
        "one by hand. Then upload the list again."
    ),
    "namesake": lazy("%(other)s is already a member. Is this really another person?"),
    "member-exists": lazy(
        "%(name)s is already a member. Another member of that name needs another member number or"
        " e-mail address."
    ),
    "member-unlisted": lazy(
        "%(name)s has no code at this desk, so their details cannot be saved here. Give them "
        "a new code first."
    ),
    "member-email-invalid": lazy(
        "%(address)s is not an e-mail address. Enter one such as ann@example.org."
    ),
    "member-number-invalid": lazy("The member number: %(problem)s"),
    "member-group-empty": lazy("Choose a group for this member."),
    "name-confusable": lazy("%(name)s looks the same as %(other)s, who is on the roll."),
    "name-on-roll": lazy("%(name)s is already on the roll."),
    "number-differs": lazy(
        "%(name)s has the number %(number)s on the roll. Is this another person?"
    ),
    "registered-with-other-key": lazy(
        "%(name)s was registered from the command line, with another key. If this is the same "
        "person, your operator must unregister that voter first."
    ),
    "keeps-own-keys": lazy("%(name)s has replaced these keys and keeps the new ones."),
    "removes-most-voters": lazy(
        "%(absent)s of %(total)s voters are not in your list and would be removed. Check that the "
        "list is complete. If you mean it, tick this box."
    ),
    # Letters
    "code-list-invalid": lazy(
        "%(file)s is not a list of codes from this program. Move it to another folder."
    ),
    "code-list-busy": lazy("Somebody else is changing %(file)s. Try again in a moment."),
    "code-list-changed": lazy(
        "Line %(line)s of %(file)s was changed. Only this program may write to that file."
    ),
    "election-over": lazy("%(name)s is over, so no letters are needed."),
    "address-invalid": lazy("%(address)s is not a web address such as https://vote.example.org/"),
    "address-not-https": lazy(
        "%(address)s must begin with https://, or the connection is not encrypted."
    ),
    "address-has-path": lazy(
        "%(address)s has a path. Give the voting site a host name of its own, such as "
        "https://vote.example.org."
    ),
    "letter-voter-removed": lazy("not on the roll any more"),
    "letter-code-replaced": lazy("has a newer code, which is on another list"),
    "letter-voter-late": lazy("added too late to vote in this election"),
    "letter-voter-unlisted": lazy("on the roll, and not on this list"),
    # Files in the officer's folder
    "file-missing": lazy("There is no file %(file)s."),
    "file-exists": lazy("%(file)s already exists. Move or delete it."),
    "file-unreadable": lazy("%(file)s cannot be read: %(reason)s"),
    "file-unwritable": lazy("%(file)s cannot be written: %(reason)s"),
    "file-too-large": lazy("%(file)s is too large. Is it the right file?"),
    # A field of the election form, or a name
    "text-missing": lazy("Fill in this field."),
    "too-long": lazy("This is too long: it has %(size)s bytes, and %(most)s are allowed."),
    "name-length": lazy("A name may have at most %(most)s bytes."),
    "only-spaces": lazy("This contains only spaces."),
    "outer-space": lazy("This begins or ends with a space."),
    "invisible-character": lazy(
        "This contains an invisible character (%(character)s). Type it again."
    ),
    "duplicate": lazy("This appears twice."),
    "confusable": lazy("This looks the same as %(other)s."),
    "list-empty": lazy("Enter at least one."),
    "list-too-long": lazy("There are %(count)s, and at most %(most)s are allowed."),
    "groups-missing": lazy("Enter who may vote."),
    "end-missing": lazy("Enter when voting ends."),
    "opens-after-end": lazy("Voting must open before it ends."),
    "time-out-of-range": lazy("That time is too far away."),
    "number-range": lazy("Enter a whole number from %(least)s to %(most)s."),
    "too-many-choices": lazy("This counting method allows at most %(most)s choices."),
    "min-above-max": lazy("This is more than the most that a voter may choose: %(most)s."),
    "irv-one-seat": lazy(
        "An instant run-off elects one candidate. To elect several, choose the single "
        "transferable vote."
    ),
    "grade-count": lazy("Enter 2 to %(most)s grades, the worst first."),
    "amount-missing": lazy("Enter a share such as 1/3, or a number."),
    "fraction-invalid": lazy("Enter an exact fraction, such as 2/3 or 60/100."),
    "fraction-range": lazy("Enter a share above 0 and up to 1, such as 2/3."),
    "more-than-all": lazy("More than all is impossible. Choose “at least”."),
    "quorum-zero": lazy("Enter 1 or more. Leave it empty to have no quorum."),
    "quorum-needs-share": lazy(
        "A quorum of both voters and weight needs a share such as 1/2, not a number."
    ),
    "ratio-invalid": lazy("Enter a ratio of at least 1:1, such as 3:1."),
    "option-foreign": lazy(
        "This counting method does not have this option. Clear it, or choose another method."
    ),
    "list-sizes": lazy("Enter %(count)s numbers, one for each list."),
    "motion-seats": lazy("A motion elects nobody. Clear this field."),
    "motion-ties": lazy(
        "A tied motion is rejected, unless the chair has a casting vote. Set this back to the "
        "first option."
    ),
    "yes-no-order": lazy(
        "Leave this empty for the usual answers. Your own words must keep their order: yes, no, "
        "abstain for a motion; no, abstain, yes for candidates."
    ),
    "casting-vote-majority": lazy(
        "A casting vote decides only where the majority is more than 1/2."
    ),
    "runoff-one": lazy("Enter 2 or more, or 0 for no run-off."),
    "runoff-needs-majority": lazy(
        "A run-off follows a missed majority. Enter the majority needed too."
    ),
    "default-option-missing": lazy("This needs a default option to compare with."),
    "default-option-seats": lazy(
        "A default option is for choosing one proposal. To elect people, offer “None of the "
        "above” instead."
    ),
    "link-invalid": lazy("Enter a web address such as https://example.org/ann"),
    "statement-too-long": lazy(
        "This is too long: it has %(size)s bytes, and %(most)s are allowed. Shorten it and link "
        "to the rest."
    ),
    "photo-invalid": lazy(
        "This is not a JPEG, PNG or WebP image, or it is damaged. Save it as JPEG."
    ),
    "photo-too-large": lazy(
        "This photo has more than %(most)s MB or too many pixels. Save a smaller copy."
    ),
    "trustee-count": lazy("Enter 1 to %(most)s trustees."),
    "duration-invalid": lazy("Enter a duration such as 12h, 1d or 1w (hours, days, weeks), or 0."),
    "duration-too-long": lazy("That is too long: at most %(most)s days are allowed."),
    # Warnings about an election, from the nodes
    "group-empty": lazy("Nobody on the roll is in the group %(group)s."),
    "group-misspelled": lazy(
        "Nobody on the roll is in the group %(group)s. Did you mean %(near)s?"
    ),
    "one-choice": lazy("Question %(number)s has only one choice. Put each choice on its own line."),
    "choices-similar": lazy("The choices %(one)s and %(other)s are nearly the same."),
    "weight-identifies": lazy(
        "Fewer than %(least)s voters share a weight (%(weights)s). The result may reveal how they"
        " voted."
    ),
    "would-withhold": lazy(
        "Fewer than %(least)s ballots have the weight %(weights)s. If voting ends now, these "
        "ballots (%(count)s) are withheld and not counted, and there may be no decision."
    ),
    "would-withhold-all": lazy(
        "Fewer than %(least)s ballots are cast. If voting ends now, they are withheld and not "
        "counted."
    ),
    # Warnings about a draft's rules
    "yes-no-by-lot": lazy(
        "Question %(number)s is counted as an election between Yes and No, so a tie would go by "
        "lot. To have it adopted or rejected, choose “Motion” under “How it is counted”."
    ),
    "yes-no-elected": lazy(
        "Question %(number)s is counted as an election between Yes and No. To have it adopted or "
        "rejected, choose “Motion” under “How it is counted”."
    ),
    "abstain-elected": lazy(
        "In question %(number)s, “%(choice)s” is counted like a candidate and could be elected. "
        "Remove it, since voters can leave a question blank, or make the question a motion."
    ),
    "nobody-elected": lazy(
        "In question %(number)s, “%(choice)s” is counted like a candidate, so it can keep only one "
        "seat vacant. Remove it, and use the setting for none of the above."
    ),
    "seats-differ": lazy(
        "Question %(number)s speaks of %(stated)s, but elects %(seats)s. Enter %(stated)s under "
        "“How many are elected”, or change the text."
    ),
    "majority-below-half": lazy(
        "Question %(number)s could be adopted with fewer yes than no votes. The usual majority is "
        "more than 1/2."
    ),
    "majority-at-half": lazy(
        "Question %(number)s would be adopted in a tie. The usual majority is more than 1/2."
    ),
    "majority-unreachable": lazy(
        "Question %(number)s cannot reach its majority: it needs %(needed)s of the %(votes)s votes "
        "on the roll. Change the rule or the groups, or import your voters."
    ),
    "quorum-unreachable": lazy(
        "The quorum cannot be reached: %(needed)s must vote, and only %(voters)s may. Lower the "
        "quorum, check the groups, or import your voters."
    ),
    "quorum-weight-unreachable": lazy(
        "The quorum cannot be reached: it needs a weight of %(needed)s, and all voters together "
        "have %(weight)s. Lower the quorum, check the groups, or import your voters."
    ),
    "weights-ignored": lazy(
        "Voters have different weights on the roll, and this election ignores them. Tick “Count "
        "each ballot with its voter's weight”, or choose “one vote each” for every question."
    ),
    # Sealed elections
    "not-sealed": lazy("The ballots of %(name)s are not sealed."),
    "no-eligible-voters": lazy(
        "Nobody on the roll is in the groups that may vote. Import your voter list first."
    ),
    "key-missing": lazy("The election's key is missing or damaged: %(file)s"),
    "key-busy": lazy("The key is in use. Try again in a moment."),
    "key-log-unusable": lazy("The file %(file)s cannot be used. Move it away, and try again."),
    "key-refused": lazy("The key may not be used for this: %(reason)s"),
    "key-is-copy": lazy("Confirm that no other copy of this key has opened other ballots."),
    "passphrase-short": lazy("A passphrase needs at least %(least)s letters from a to z."),
    "passphrase-wrong": lazy("That is not the passphrase of this key. Check all six words."),
    "backup-invalid": lazy(
        "This file is not the backup of a key. Choose the one whose name ends in .secret."
    ),
    "backup-foreign": lazy("This is the backup of another key. Choose this election's."),
    "changed-after-freeze": lazy(
        "The draft was changed after the member list was frozen for it. Start again with a new key."
    ),
    "election-name-taken": lazy("There is an election of that name already."),
    "opening-too-early": lazy("Voters first have time to check their ballots, until %(when)s."),
    "many-unopened": lazy(
        "Many ballots could not be opened. Continue the opening below, or annul the election."
    ),
    "count-differs": lazy(
        "Nothing was published, because this desk and the servers count differently. Ask your "
        "operator whether both have the same version."
    ),
    "record-invalid": lazy("Nothing was published, because the check failed: %(reason)s"),
    "weights-unconfirmed": lazy(
        "Voters have weights on the roll. Tick “Count each ballot with its voter's weight”, or "
        "choose “one vote each” for every question."
    ),
    "too-many-weights": lazy(
        "The roll has %(count)s different weights, and at most %(most)s are allowed. Group voters"
        " into bands of equal weight."
    ),
    "too-few-voters": lazy(
        "Only %(count)s may vote, and the minimum is %(least)s. With so few voters the result can"
        " reveal how somebody voted. If they accept that, enter %(count)s under “Fewest voters "
        "who share a weight”."
    ),
    "rare-weights": lazy(
        "Fewer than %(least)s voters have these weights: %(weights)s. A rare weight can identify "
        "a voter. Group voters into bands of equal weight, or choose “Count every ballot”."
    ),
    "ballot-too-long": lazy(
        "The ballot is too long. Ask fewer questions, or give them fewer choices."
    ),
    "former-ca-unknown": lazy(
        "Older signatures of %(officers)s cannot be checked here. Ask the operator to put "
        "former-cas.pem into the desk's cluster folder, and to start the desk again."
    ),
    "audit-log-foreign": lazy(
        "The audit log has signatures from another installation. Sealed elections need a new "
        "installation."
    ),
    "meeting-ca-changed": lazy(
        "The servers were restored or have new certificates since the secret votes were set up. "
        "Vote openly, or create a new meeting for the remaining secret votes."
    ),
    "restored-on-hold": lazy(
        "This vote is on hold since the servers were restored. Resume it on the desk's first page."
    ),
    "restored-uncountable": lazy(
        "It was restored without the old servers' keys. Ask your operator to restore a scheduled "
        "backup, or annul it and hold it again."
    ),
    "restored-record-invalid": lazy(
        "%(file)s is not a record that passes the audit. Use another copy."
    ),
    "restored-record-other": lazy(
        "%(file)s is a record of %(name)s. Choose only one for each election that is on hold."
    ),
    "restored-record-refused": lazy("%(name)s stays on hold: %(reason)s"),
    "ca-changed": lazy(
        "The servers have new certificates, which this election does not know. Unfreeze the roll,"
        " and start with a new draft."
    ),
    "nodes-unreachable": lazy(
        "These servers do not answer: %(nodes)s. All of them must be running this version of the "
        "program."
    ),
    "lab-cannot-seal": lazy(
        "This is a practice installation without officers' certificates. It cannot hold sealed "
        "elections."
    ),
    "certificate-foreign": lazy(
        "Your certificate does not belong to the servers that this folder is for."
    ),
    "trustee-keys-conflict": lazy(
        "Two files have different keys for %(name)s. Ask the trustee which is right, and remove "
        "the other: %(file)s"
    ),
    "setup-file-unreadable": lazy("%(file)s cannot be read. Remove it to start again."),
    "no-runoff": lazy("No question of %(name)s needs a run-off."),
    "no-outcome": lazy("Nothing is counted yet."),
    "opening-invalid": lazy("This file does not hold one trustee's opened ballots."),
}


def error_text(message: str) -> Text:
    """Return the pages' wording of a message. One without a known code stays English."""
    if not isinstance(message, Message) or message.code not in ERROR_TEXTS:
        return Text(message, untranslated=True)
    params = {
        name: error_text(value) if isinstance(value, Message) else str(value)
        for name, value in message.params.items()
    }
    return Text(ERROR_TEXTS[message.code].text, dict(params))


def warning_texts(subject: Election | Draft, code: str = "") -> list[Text]:
    """Return a node's warnings, or those with one code. Older nodes send only English."""
    codes: Sequence[Election.WarningCode | Draft.WarningCode] = subject.warning_codes
    if len(codes) != len(subject.warnings):
        return [error_text(text) for text in subject.warnings if not code]
    return [
        error_text(Message(text, detail.code, **detail.params))
        for text, detail in zip(subject.warnings, codes, strict=True)
        if code in {"", detail.code}
    ]

"""Nominations: members name candidates at the portal, and an officer puts them on the ballot.

Rule 1. Nominations are only in the officers' store (`nominations.records`). The nodes see a nominee
        when "Put on the ballot" changes the draft.
Rule 2. A member sees the names that they wrote, as they wrote them, and their own nominations.
        Nothing else that they see depends on the member list, or on what others have written.
Rule 3. Members act until the deadline. Officers act until the question is put to the vote, or is
        declared without one.
Rule 4. What an officer does to a nomination or the deadline is in the record, with their name.
Rule 5. Every step is safe to repeat, and raises LocalError.
"""

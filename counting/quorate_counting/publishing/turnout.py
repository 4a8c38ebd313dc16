"""The wording of an election's turnout."""

from quorate_counting.publishing.percentages import percentage
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.sentences import Translate, untranslated


def describe_turnout(publication: Publication, gettext: Translate = untranslated) -> list[str]:
    """Return a sentence on the turnout, and one on its weight if a rule uses weights."""
    voted, electorate, weight = publication.voted, publication.electorate, publication.voted_weight
    if not electorate or not electorate.voters:
        one, several = gettext("{} ballot was cast."), gettext("{} ballots were cast.")
        return [(one if voted == 1 else several).format(voted)]
    quorums = [each.quorum.threshold for each in publication.definition.questions if each.quorum]
    turnouts = [(gettext("{} of {} voters voted ({})."), voted, electorate.voters)]
    if publication.definition.uses_weights and weight is not None and electorate.weight:
        turnouts.append((gettext("By weight, that is {} of {} ({})."), weight, electorate.weight))
    return [
        sentence.format(part, whole, percentage(part, whole, quorums, gettext))
        for sentence, part, whole in turnouts
    ]

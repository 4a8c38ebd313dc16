"""The timeline as SVG: acknowledged casts over time, failed calls, and the faults.

Colour alone never carries meaning. Whatever differs in colour also has its own lane, a hatch or a
shape. The drawing's size is bounded, however long the run was.
"""

from collections.abc import Iterator, Mapping, Sequence
from math import ceil
from xml.etree.ElementTree import Element

from quorate_operations.chaos.run.records import Run
from quorate_operations.chaos.run.report.markup import tag
from quorate_operations.chaos.run.report.pauses import times_without_majority
from quorate_operations.chaos.run.report.series import (
    Bar,
    Bins,
    bin_calls,
    fault_lanes,
    round_step,
    ticks,
)
from quorate_operations.chaos.run.report.tables import shorten

# The layout, in pixels. The chart of casts is at the top, and the lanes follow below it.
WIDTH = 960.0
LABEL_X = 4.0
PLOT_LEFT = 178.0
PLOT_RIGHT = WIDTH - 18.0
PLOT_WIDTH = PLOT_RIGHT - PLOT_LEFT
CHART_TOP = 44.0
CHART_HEIGHT = 190.0
CHART_BOTTOM = CHART_TOP + CHART_HEIGHT
LANE_HEIGHT = 20.0
NOT_DONE_LANE_Y = CHART_BOTTOM + 15.0
UNKNOWN_LANE_Y = NOT_DONE_LANE_Y + LANE_HEIGHT
FIRST_FAULT_LANE_Y = UNKNOWN_LANE_Y + LANE_HEIGHT + 4.0
BAR_HEIGHT = 12.0
MIN_BAR_WIDTH = 2.5  # keeps a short fault visible in a run of an hour
MIN_MARK_HEIGHT = 4.0
MIN_MARK_WIDTH = 1.5
TEXT_OFFSET = 4.0  # from the middle of a line of text to its baseline
MAX_LABEL_LENGTH = 26  # characters
TIME_TICKS = 10
RATE_TICKS = 5

_LEGEND = (  # the CSS class, the text, and the offset from PLOT_LEFT
    ("ballots", "acknowledged casts", 0),
    ("fault", "fault, majority kept", 184),
    ("no-majority", "fault, majority lost", 368),
    ("shade", "time without a majority", 552),
)

CSS = """
.timeline { width: 100%; min-width: 44rem; height: auto; font: 12px system-ui, sans-serif; }
.timeline text { fill: var(--ink); }
.timeline .quiet { fill: var(--faint); }
.timeline .grid { stroke: var(--line); stroke-width: 1; fill: none; }
.timeline .axis { stroke: var(--faint); stroke-width: 1; fill: none; }
.timeline .ballots { fill: var(--ballots); }
.timeline .probe { fill: var(--ink); fill-opacity: 0; }
.timeline .probe:hover { fill-opacity: .12; }
.timeline .not-done { fill: var(--ink); }
.timeline .unknown { fill: none; stroke: var(--ink); stroke-width: 1.5; }
.timeline .fault { fill: var(--fault); }
.timeline .no-majority { fill: url(#hatch); stroke: var(--outage); stroke-width: 1; }
.timeline .shade { fill: var(--outage); fill-opacity: var(--shade); }
.timeline .hatch-ground { fill: var(--ground); }
.timeline .hatch-line { stroke: var(--outage); stroke-width: 3; }
"""


def draw_timeline(run: Run) -> Element:
    """Return the timeline of a run."""
    bins = bin_calls(run)
    pixels_per_s = PLOT_WIDTH / bins.span_s
    lanes = fault_lanes(run.faults, closest_s=(MIN_BAR_WIDTH + 1) / pixels_per_s)
    axis_y = FIRST_FAULT_LANE_Y + LANE_HEIGHT * len(lanes) - 5
    return tag(
        "svg",
        _define_hatch(),
        *_draw_legend(),
        *_draw_time_axis(bins, axis_y),
        *_shade_outages(run, pixels_per_s),
        *_draw_casts(bins),
        *_draw_tooltips(bins),
        *_draw_not_done(bins),
        *_draw_unknown(bins),
        *_draw_faults(lanes, pixels_per_s),
        xmlns="http://www.w3.org/2000/svg",
        viewBox=f"0 0 {WIDTH:g} {axis_y + 44:g}",
        class_="timeline",
        role="img",
        aria_label="Timeline of acknowledged casts per second, failed calls, and faults",
    )


def _define_hatch() -> Element:
    pattern = tag(
        "pattern",
        tag("rect", width=6, height=6, class_="hatch-ground"),
        tag("line", x1=0, y1=0, x2=0, y2=6, class_="hatch-line"),
        id="hatch",
        width=6,
        height=6,
        patternUnits="userSpaceOnUse",
        patternTransform="rotate(45)",
    )
    return tag("defs", pattern)


def _draw_legend() -> Iterator[Element]:
    for css_class, text, offset in _LEGEND:
        x = PLOT_LEFT + offset
        yield tag("rect", x=x, y=10, width=18, height=BAR_HEIGHT, class_=css_class)
        yield tag("text", text, x=x + 24, y=20)


def _draw_time_axis(bins: Bins, axis_y: float) -> Iterator[Element]:
    for time_s in ticks(bins.span_s, TIME_TICKS):
        x = PLOT_LEFT + PLOT_WIDTH * time_s / bins.span_s
        yield tag("line", x1=x, x2=x, y1=CHART_TOP, y2=axis_y, class_="grid")
        yield tag("text", f"{time_s:,.10g}", x=x, y=axis_y + 16, text_anchor="middle")
    yield _horizontal_line(axis_y, "axis")
    middle_x = PLOT_LEFT + PLOT_WIDTH / 2
    caption = "seconds of the run"
    yield tag("text", caption, x=middle_x, y=axis_y + 36, text_anchor="middle", class_="quiet")


def _shade_outages(run: Run, pixels_per_s: float) -> Iterator[Element]:
    for start_s, end_s in times_without_majority(run.faults):
        x = round(PLOT_LEFT + start_s * pixels_per_s, 1)
        width = round(max(1.0, (end_s - start_s) * pixels_per_s), 1)
        yield tag("rect", x=x, y=CHART_TOP, width=width, height=CHART_HEIGHT, class_="shade")


def _draw_casts(bins: Bins) -> Iterator[Element]:
    """Draw the rate of acknowledged casts as a filled step curve, with its axis."""
    step = round_step(bins.peak, RATE_TICKS)
    top_rate = step * max(1, ceil(bins.peak / step))
    for rate in ticks(top_rate, RATE_TICKS):
        y = CHART_BOTTOM - CHART_HEIGHT * rate / top_rate
        yield _horizontal_line(y, "grid" if rate else "axis")
        yield tag("text", f"{rate:,.10g}", x=PLOT_LEFT - 8, y=y + TEXT_OFFSET, text_anchor="end")
    yield _label("acknowledged", CHART_TOP)
    yield _label("casts per second", CHART_TOP + 16)

    path = [f"M{PLOT_LEFT:g} {CHART_BOTTOM:g}"]
    for index, count in enumerate(bins.acknowledged):
        rate = count / bins.width_s
        y = CHART_BOTTOM - CHART_HEIGHT * rate / top_rate
        path.append(f"V{y:.1f}H{_bin_left(bins, index + 1):.1f}")
    path.append(f"V{CHART_BOTTOM:g}Z")
    yield tag("path", d="".join(path), class_="ballots")


def _draw_tooltips(bins: Bins) -> Iterator[Element]:
    """Cover each bin of the chart with a clear rectangle that shows its numbers on hovering."""
    for index in range(len(bins.acknowledged)):
        yield tag(
            "rect",
            _bin_tooltip(bins, index),
            x=round(_bin_left(bins, index), 2),
            y=CHART_TOP,
            width=round(_bin_width(bins), 2),
            height=CHART_HEIGHT,
            class_="probe",
        )


def _draw_not_done(bins: Bins) -> Iterator[Element]:
    """Draw a small bar for each bin in which calls definitely failed."""
    yield _label("calls not done", NOT_DONE_LANE_Y)
    for index, count in enumerate(bins.not_done):
        if not count:
            continue
        height = _mark_height(count, bins.not_done)
        yield tag(
            "rect",
            _bin_tooltip(bins, index),
            x=round(_bin_left(bins, index), 1),
            y=round(NOT_DONE_LANE_Y + BAR_HEIGHT / 2 - height, 1),
            width=round(max(MIN_MARK_WIDTH, _bin_width(bins) * 0.8), 1),
            height=height,
            class_="not-done",
        )


def _draw_unknown(bins: Bins) -> Iterator[Element]:
    """Draw a diamond for each bin in which calls ended with an unknown outcome."""
    yield _label("calls unknown", UNKNOWN_LANE_Y)
    max_half_width = max(MIN_MARK_WIDTH, _bin_width(bins) / 2)
    for index, count in enumerate(bins.unknown):
        if not count:
            continue
        x = _bin_left(bins, index) + _bin_width(bins) / 2
        half_height = _mark_height(count, bins.unknown) / 2
        half_width = min(half_height, max_half_width)
        corners = (
            (x, UNKNOWN_LANE_Y - half_height),
            (x + half_width, UNKNOWN_LANE_Y),
            (x, UNKNOWN_LANE_Y + half_height),
            (x - half_width, UNKNOWN_LANE_Y),
        )
        points = " ".join(f"{corner_x:.1f},{corner_y:.1f}" for corner_x, corner_y in corners)
        yield tag("polygon", _bin_tooltip(bins, index), points=points, class_="unknown")


def _draw_faults(lanes: Mapping[str, Sequence[Bar]], pixels_per_s: float) -> Iterator[Element]:
    for index, (kind, bars) in enumerate(lanes.items()):
        y = FIRST_FAULT_LANE_Y + LANE_HEIGHT * index
        yield _horizontal_line(y, "grid")
        yield _label(shorten(kind, MAX_LABEL_LENGTH), y)
        for bar in bars:
            width = max(MIN_BAR_WIDTH, (bar.end_s - bar.start_s) * pixels_per_s)
            yield tag(
                "rect",
                _fault_tooltip(kind, bar),
                x=round(PLOT_LEFT + bar.start_s * pixels_per_s, 1),
                y=y - BAR_HEIGHT / 2,
                width=round(width, 1),
                height=BAR_HEIGHT,
                class_="fault" if bar.majority else "no-majority",
            )


def _horizontal_line(y: float, css_class: str) -> Element:
    return tag("line", x1=PLOT_LEFT, x2=PLOT_RIGHT, y1=y, y2=y, class_=css_class)


def _label(text: str, y: float) -> Element:
    return tag("text", text, x=LABEL_X, y=y + TEXT_OFFSET)


def _bin_width(bins: Bins) -> float:
    return PLOT_WIDTH / len(bins.acknowledged)


def _bin_left(bins: Bins, index: int) -> float:
    return PLOT_LEFT + _bin_width(bins) * index


def _mark_height(count: int, counts: Sequence[int]) -> float:
    share = count / max(counts)
    return round(MIN_MARK_HEIGHT + (BAR_HEIGHT - MIN_MARK_HEIGHT) * share, 1)


def _bin_tooltip(bins: Bins, index: int) -> Element:
    start_s = bins.width_s * index
    rate = bins.acknowledged[index] / bins.width_s
    return tag(
        "title",
        f"{start_s:,.10g} to {start_s + bins.width_s:,.10g} s: {rate:,.1f} casts/s acknowledged;"
        f" calls not done: {bins.not_done[index]:,}, unknown: {bins.unknown[index]:,}",
    )


def _fault_tooltip(kind: str, bar: Bar) -> Element:
    targets = bar.targets[0] if len(bar.targets) == 1 else f"{len(bar.targets)} times"
    majority = "majority kept" if bar.majority else "majority lost"
    return tag("title", f"{kind}: {targets}, {bar.start_s:,.1f} to {bar.end_s:,.1f} s, {majority}")

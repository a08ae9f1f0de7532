"""The results as an SVG image: a panel of bars for each row of the main table."""
from html import escape

from .results import MAIN_TABLE, Results, Row, number

COLUMN_COUNT = 2
MARGIN, PANEL_WIDTH, LABEL_WIDTH, BAR_WIDTH = 20, 420, 122, 220
HEAD_HEIGHT, TITLE_HEIGHT, BAR_PITCH, PANEL_GAP = 44, 40, 20, 18
# The image has its own background, since the page's theme may differ from the browser's.
STYLE = """
svg { --paper: #ffffff; --ink: #1f2328; --faint: #59636e; --ours: #0969da; --rival: #9ea7b1 }
@media (prefers-color-scheme: dark) {
  svg { --paper: #0d1117; --ink: #e6edf3; --faint: #9198a1; --ours: #4493f8; --rival: #656c76 }
}
text { font: 12px system-ui, sans-serif; fill: #1f2328; fill: var(--ink) }
.title { font-size: 13px; font-weight: 600 }
.faint { fill: #59636e; fill: var(--faint) }
.paper { fill: #ffffff; fill: var(--paper) }
.ours { fill: #0969da; fill: var(--ours) }
.rival { fill: #9ea7b1; fill: var(--rival) }
"""


def svg(results: Results) -> str:
    versions = ", ".join(f"{system.name} {system.version}" for system in results.systems)
    parts = [_text(MARGIN, MARGIN + 10, f"Three nodes each, on one machine: {versions}", "faint")]
    top = MARGIN + HEAD_HEIGHT
    shown = [row for row in results.rows if row.table == MAIN_TABLE]
    for start in range(0, len(shown), COLUMN_COUNT):
        rows = shown[start:start + COLUMN_COUNT]
        for column, row in enumerate(rows):
            parts += _panel(results, row, MARGIN + column * PANEL_WIDTH, top)
        top += TITLE_HEIGHT + BAR_PITCH * max(len(row.samples) for row in rows) + PANEL_GAP
    width, height = MARGIN + COLUMN_COUNT * PANEL_WIDTH, top - PANEL_GAP
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" viewBox="0 0 {width} {height}">',
        f"<title>{escape(versions)}</title>", f"<style>{STYLE}</style>",
        f'<rect class="paper" width="{width}" height="{height}" rx="6"/>', *parts, "</svg>", ""])


def _panel(results: Results, row: Row, left: int, top: int) -> list[str]:
    parts = [
        _text(left, top, row.name[0].upper() + row.name[1:], "title"),
        _text(left, top + 16, f"{row.unit}, {'higher' if row.is_rate else 'lower'} is better", "faint"),
    ]
    figures = {one.name: figure for one in results.systems if (figure := row.median(one.name)) is not None}
    for index, (name, figure) in enumerate(figures.items()):
        y = top + 25 + index * BAR_PITCH
        length = max(1, BAR_WIDTH * figure / max(figures.values()))
        kind = "rival" if name in results.rivals else "ours"
        parts += [
            _text(left, y + 11, name),
            f'<rect class="{kind}" x="{left + LABEL_WIDTH}" y="{y}" width="{length:.1f}" height="14" rx="2"/>',
            _text(left + LABEL_WIDTH + length + 6, y + 11, number(figure)),
        ]
    return parts


def _text(x: float, y: float, text: str, kind: str = "plain") -> str:
    return f'<text class="{kind}" x="{x:.0f}" y="{y:.0f}">{escape(text)}</text>'

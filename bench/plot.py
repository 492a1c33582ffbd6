# SPDX-License-Identifier: Apache-2.0
"""Draws counts per second as a small line plot in SVG."""
import itertools

WIDTH, HEIGHT = 660, 280
LEFT, RIGHT, TOP, BOTTOM = 72, 556, 36, 232  # the edges of the area with the lines
COLOURS = ("#0b62a4", "#b4530a")
LABEL_HEIGHT = 16


def ticks(most: float) -> range:
    """Returns up to seven round numbers from 0 to at least `most`."""
    step = next(step for power in itertools.count() for digit in (1, 2, 5) if (step := digit * 10**power) * 6 >= most)
    return range(0, max(1, int(most)) + step, step)


def text(x: float, y: float, words: str, anchor: str, colour: str = "#333") -> str:
    return f'<text x="{x:.1f}" y="{y:.1f}" text-anchor="{anchor}" fill="{colour}">{words}</text>'


def per_second(unit: str, lines: dict[str, list[int]]) -> str:
    """Returns the plot of one or two named lines. Each count is drawn at the end of its second."""
    across, up = ticks(max(map(len, lines.values()))), ticks(max(map(max, lines.values())))

    def x(second: int) -> float:
        return LEFT + (RIGHT - LEFT) * second / across[-1]

    def y(count: int) -> float:
        return BOTTOM - (BOTTOM - TOP) * count / up[-1]

    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{HEIGHT}" viewBox="0 0 {WIDTH} {HEIGHT}"'
             ' font-family="sans-serif" font-size="13">',
             f'<title>{" and ".join(lines)}: {unit}</title>', f'<rect width="{WIDTH}" height="{HEIGHT}" fill="white"/>',
             text(12, 20, unit, "start"), text((LEFT + RIGHT) / 2, HEIGHT - 10, "seconds of load", "middle")]
    for count in up:
        parts += [f'<path d="M{LEFT} {y(count):.1f}H{RIGHT}" stroke="{"#ddd" if count else "#333"}"/>', text(LEFT - 8, y(count) + 4, f"{count:,}", "end")]
    parts += [text(x(second), BOTTOM + 18, str(second), "middle") for second in across]
    label_y = 0.0
    for colour, (name, counts) in sorted(zip(COLOURS, lines.items()), key=lambda line: -line[1][1][-1]):
        points = " ".join(f"{x(second):.1f},{y(count):.1f}" for second, count in enumerate(counts, 1))
        label_y = max(y(counts[-1]) + 4, label_y + LABEL_HEIGHT)  # below the previous label
        parts += [f'<polyline points="{points}" fill="none" stroke="{colour}" stroke-width="2" stroke-linejoin="round"/>',
                  text(x(len(counts)) + 8, label_y, name, "start", colour)]
    return "\n".join([*parts, "</svg>\n"])

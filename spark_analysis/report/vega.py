"""Draws plots: as pictures, and in the browser by Vega, Vega-Lite and vega-embed, which the page contains."""

import contextlib
import re
from importlib import metadata
from pathlib import Path
from typing import Any

import vl_convert

from spark_analysis.atomic_files import write_aside
from spark_analysis.home import build_folder

_FOLDER = build_folder() / "vega"


def picture(spec: dict[str, Any]) -> str:
    """The plot as an SVG file."""
    text: str = vl_convert.vegalite_to_svg(spec, allowed_base_urls=[])
    # Vega numbers its clipping paths through all pictures of a process.
    numbers: dict[str, int] = {}
    return re.sub(r'(?:(?<=id=")|(?<=url\(#))clip\d+', lambda m: f"clip{numbers.setdefault(m[0], len(numbers))}", text)


def script(folder: Path = _FOLDER) -> str:
    """The script, 0.9 MB. Bundling it takes seconds, so it is kept in the folder if that can be written."""
    kept = folder / f"vega-{metadata.version('vl-convert-python')}.js"
    if kept.exists():
        return kept.read_text(encoding="utf-8")
    bundle = vl_convert.javascript_bundle()  # type: ignore[call-arg]  # without a snippet: all three
    made = bundle.replace("</script", "<\\/script")
    with contextlib.suppress(OSError):
        folder.mkdir(parents=True, exist_ok=True)
        write_aside(kept, made)
    return made

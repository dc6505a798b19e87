"""Compressible records: JSON events that repeat their field names and differ in their values."""

import json
import random
from pathlib import Path

_EVENTS = 20_000


def write_events(file: Path) -> Path:
    """Writes one event of about 200 bytes per line, always the same ones."""
    draw = random.Random(0)
    with file.open("w", encoding="ascii") as out:
        for _ in range(_EVENTS):
            event = {
                "event": draw.choice(["page_viewed", "item_added", "checkout_started"]),
                "session_id": draw.getrandbits(32),
                "user_id": draw.getrandbits(20),
                "item_id": draw.getrandbits(16),
                "country": draw.choice(["BR", "DE", "JP", "US"]),
                "device": draw.choice(["desktop", "phone"]),
                "client_version": "12.4.1",
                "referrer": draw.choice(["search", "newsletter", "direct"]),
                "duration_ms": draw.getrandbits(12),
            }
            out.write(json.dumps(event) + "\n")
    return file

"""Progress whose notes a test reads."""

from harness.common.progress import Progress


class Notes(Progress):
    """Keeps the notes in their order."""

    def __init__(self) -> None:
        self.notes: list[str] = []

    def note(self, text: str) -> None:
        self.notes.append(text)

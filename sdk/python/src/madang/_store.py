"""The data that outlives the process."""

import copy
import json
import os
import sqlite3
from typing import Any, Self

from ._errors import MadangError


class Store:
    """Keeps JSON values of one broker and user in SQLite. A write returns when it is on disk."""

    def __init__(self, path: str | os.PathLike[str] | None) -> None:
        if path is not None and not os.path.exists(path):
            os.close(os.open(path, os.O_CREAT, 0o600))  # it has the refresh token
        self.is_persistent = path is not None
        self.owner = ""  # names the data and the user
        self._db = sqlite3.connect(":memory:" if path is None else path, isolation_level=None, timeout=0)
        try:
            self._db.executescript("""
                PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA secure_delete = ON;
                CREATE TABLE IF NOT EXISTS madang (owner, kind, key, value, UNIQUE (owner, kind, key));
            """)
        except sqlite3.Error as error:
            self._db.close()
            raise MadangError("closed", f"Cannot open {path}: {error}. Give each running Chat a file of its own.") from error

    def close(self) -> None:
        self._db.close()

    def of(self, owner: str) -> Self:
        """Return the values of another owner in the same file."""
        other = copy.copy(self)
        other.owner = owner
        return other

    def all(self, kind: str) -> dict[str, Any]:
        """Return the values of a kind, in the order in which they were first set."""
        rows = self._db.execute("SELECT key, value FROM madang WHERE owner = ? AND kind = ? ORDER BY rowid", (self.owner, kind))
        return {key: json.loads(value) for key, value in rows}

    def set(self, kind: str, key: str, value: object) -> None:
        self._db.execute(
            "INSERT INTO madang VALUES (?, ?, ?, ?) ON CONFLICT (owner, kind, key) DO UPDATE SET value = excluded.value",
            (self.owner, kind, key, json.dumps(value)),
        )

    def delete(self, kind: str, key: str) -> None:
        self._db.execute("DELETE FROM madang WHERE owner = ? AND kind = ? AND key = ?", (self.owner, kind, key))

    def clear(self) -> None:
        """Delete all but the login."""
        self._db.execute("DELETE FROM madang WHERE owner = ? AND kind != 'login'", (self.owner,))
        self.erase_deleted()

    def erase_deleted(self) -> None:
        """Empty the write-ahead log, which still has the values that were deleted or replaced."""
        self._db.execute("PRAGMA wal_checkpoint(TRUNCATE)")

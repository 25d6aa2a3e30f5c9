"""Decides which stored data belongs to the cluster at an address."""

from ._errors import MadangError
from ._nodes import Nodes
from ._store import Store


class Lineage:
    """Points the store at the data of one lineage id.

    Data lies under a name, which is its first address unless another lineage has that name. So the data of 0.4.0 stays in place.
    """

    def __init__(self, store: Store, nodes: Nodes, user: str) -> None:
        self._store, self._nodes, self._user = store, nodes, user
        self._given = list(nodes.given)
        self._index = store.of(f"lineages {user}")
        known = self._index.all("address")
        for _, name, _ in known.values():  # A login of 0.7.0 has not recorded its addresses.
            if "addresses" not in (data := store.of(f"{name} {user}")).all("login"):
                data.set("login", "addresses", [url for url, record in known.items() if record[1] == name])
        self._saved = next((known[url] for url in self._given if url in known), None)
        lineage, name, nodes.learned = self._saved or ("", self._given[0], [])
        self._id: str = lineage
        self._name: str = name
        nodes.lineage, store.owner = self._id, f"{self._name} {user}"
        self.is_new = not (self._id or store.all("user") or "token" in store.all("login"))  # the data may lie under another name
        self._is_pinned = False

    @property
    def has_lost_cluster(self) -> bool:
        """Whether the address of a running chat now shows another lineage id, at which update would end the chat."""
        return self._is_pinned and bool(self._id) and self._nodes.lineage != self._id

    def pin(self) -> None:
        """Record that the chat has connected, so its work in memory belongs to this lineage."""
        self._is_pinned, self.is_new = True, False

    def update(self) -> bool:
        """Save the lineage id and the addresses that nodes have shown. Report whether the store now has other data."""
        shown, name = self._nodes.lineage, self._name
        if shown != self._id:
            names = self._index.all("name")
            if self._id or self.is_new:
                name = names.get(shown, shown if self._id else name)
            if shown not in names:
                self._index.set("name", shown, name)
        if (record := [shown, name, self._nodes.learned]) != self._saved:
            for url in self._given:
                self._index.set("address", url, record)
            self._saved = record
        is_other = name != self._name
        if is_other and self._is_pinned:
            raise MadangError("closed", f"{self._nodes.url} now has other data, such as a copy; create another Chat for it.")
        self._id, self._name, self._store.owner = shown, name, f"{name} {self._user}"
        self.is_new = self.is_new and not shown
        return is_other

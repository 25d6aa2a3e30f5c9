package topic

// ReadsContent reports whether the filter covers messages, live values or state of rooms. A user with such a filter is
// present in the room. A user who only reads meta, head, presence, occupancy, tally or receipts is not.
func (f Filter) ReadsContent() bool { return f.reads&(readsMsg|readsLive|readsState) != 0 }

// ReadsPresence reports whether the filter covers the presence of users. user is the user it names. "" stands for a
// wildcard, which covers the users whom the reader knows.
func (f Filter) ReadsPresence() (user string, reads bool) {
	return f.place, f.reads&readsPresence != 0
}

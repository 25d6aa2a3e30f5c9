package storage

import (
	"crypto/hmac"
	"crypto/sha256"
	"strings"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// A source names a user or room in another system, as slack:U024BE7LH does. The deletion of an imported user or room
// keeps a hash of its source. So a later import recognises it even under another name.

const (
	// AttributeSlackID has the id in Slack of an imported user. It decides who gets that person's history, so users
	// cannot set it.
	AttributeSlackID = "imported_slack_id"

	// MergedPrefix precedes that id if the account was there before the import.
	MergedPrefix = "merged:"

	// SlackPrefix makes a source of an id in Slack.
	SlackPrefix = "slack:"
)

type deletedSource struct {
	Mode command.DeleteMode `cbor:"1,keyasint"`
}

// deletedSourceKey keys the hash with the namespace. A secret of the cluster would not follow a move.
func deletedSourceKey(ns, source string) []byte {
	mac := hmac.New(sha256.New, []byte(ns))
	mac.Write([]byte(source))
	return mac.Sum(key(prefixDeletedSource, ns))
}

func slackIDIn(attributes []command.Attribute) string {
	return strings.Trim(string(valueOf(attributes, AttributeSlackID)), `"`)
}

// sourceOfUser returns "" for a user who was not imported.
func sourceOfUser(rec *userRecord) string {
	if id := slackIDIn(rec.Attributes); id != "" {
		return SlackPrefix + strings.TrimPrefix(id, MergedPrefix)
	}
	return ""
}

func (t *tx) noteDeletedSource(ns, source string, mode command.DeleteMode) {
	if t.has(since.ImportedDeletions) && source != "" {
		t.set(deletedSourceKey(ns, source), encodeRecord(deletedSource{Mode: mode}))
	}
}

// DeletedSource returns how the user or room of a source was deleted, or "".
func (s *Store) DeletedSource(ns, source string) (command.DeleteMode, error) {
	var rec deletedSource
	_, err := s.getRecord(deletedSourceKey(ns, source), &rec)
	return rec.Mode, err
}

package delivery

import (
	"math"
	"slices"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/chat/accounts"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// A new subscriber to me/settings gets all private settings of its user, retained, and then each change. If its socket
// was full, it gets all settings again in place of the changes.

// sentSettings is what a client has of its user's settings.
type sentSettings struct {
	ver   uint64                // the newest that the worker has seen; older settings are not sent
	due   bool                  // all settings are to be sent when the socket has room
	ready *storage.UserSettings // what was read for that; nil = nothing yet
	asked bool                  // a read is under way
}

// settingsFor reads the settings of the client's user if one of the filters covers them. It runs outside the worker.
func (c *Subscriber) settingsFor(filters []*Subscription) *storage.UserSettings {
	if !slices.ContainsFunc(filters, func(s *Subscription) bool { return s.Filter.MatchMe(topic.MeSettings) }) {
		return nil
	}
	return c.readSettings()
}

// readSettings returns nil, and ends the connection, if the store fails.
func (c *Subscriber) readSettings() *storage.UserSettings {
	s, err := c.w.p.cfg.Store.UserSettings(storage.UserKey(c.user()))
	if err != nil {
		c.w.p.log.Error("read settings", "user", c.Session.NS+"/"+c.Session.User, "err", err)
		c.Disconnect(frame.ReasonImplementation) // the client must not miss a change
		return nil
	}
	return &s
}

// settingsDue lets a client with a new or resumed subscription get all settings. read is what settingsFor has returned.
func (w *worker) settingsDue(c *Subscriber, s *Subscription, read *storage.UserSettings) {
	if s.Filter.MatchMe(topic.MeSettings) {
		c.settings.due, c.settings.ready = true, read // the caller serves the client
	}
}

// userSettingsChanged sends changes to the devices of their users.
func (w *worker) userSettingsChanged(changes []storage.SettingsChange) {
	for i := range changes {
		x := &changes[i]
		var payload []byte
		for c := range w.settingsReaders.of(presence.User(x.User)) {
			if c.detached || c.settings.ver >= x.Ver {
				continue
			}
			if c.settings.ver = x.Ver; c.settings.due || !w.hasRoom(c) {
				c.settings.due = true
				continue
			}
			if payload == nil {
				payload = w.logEncodingError(accounts.SettingsChangePayload(x))
			}
			w.sendMe(c, topic.MeSettings, payload)
		}
	}
}

// sendPendingSettings sends a client all settings if they are due and its socket has room. A user without settings gets
// nothing.
func (w *worker) sendPendingSettings(c *Subscriber) {
	if !c.settings.due || c.settings.asked || !w.hasRoom(c) {
		return
	}
	s := c.settings.ready
	if c.settings.ready = nil; s == nil || s.Ver < c.settings.ver {
		w.askSettings(c)
		return
	}
	c.settings.due = false
	if c.settings.ver = s.Ver; s.Ver == 0 {
		return
	}
	payload := w.logEncodingError(accounts.SettingsPayload(s))
	p := frame.Publish{Topic: topic.MeTopic(c.Session.NS, topic.MeSettings), Payload: payload, Retain: true, Text: true}
	w.sendMatched(c, c.subs, &p, func(s *Subscription) bool { return s.Filter.MatchMe(topic.MeSettings) })
}

// logEncodingError returns the payload of me/settings. It is empty after an error.
func (w *worker) logEncodingError(payload []byte, err error) []byte {
	if err != nil {
		w.p.log.Error("encode settings", "err", err)
	}
	return payload
}

// askSettings reads the settings of a client again, and serves it then.
func (w *worker) askSettings(c *Subscriber) {
	c.settings.asked, c.settings.ver = true, 0 // the read includes all changes so far
	w.p.readFor(c.user(), func() {
		if s := c.readSettings(); s != nil {
			w.post(func() {
				c.settings.asked, c.settings.ready, c.settings.ver = false, s, max(c.settings.ver, s.Ver)
				c.Wake()
			})
		}
	})
}

// resetSettings sends every client all settings, after the store was replaced.
func (w *worker) resetSettings() {
	for _, clients := range w.settingsReaders {
		for c := range clients.All() {
			c.settings.due, c.settings.ver = true, math.MaxUint64 // no read so far counts
			c.Wake()
		}
	}
}

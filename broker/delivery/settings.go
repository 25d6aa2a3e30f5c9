package delivery

import (
	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/hooks/topic"
	"github.com/madang-chat/madang/storage"
)

// A new subscriber to me/settings gets all private settings of its user, retained, and then each change. If its socket
// was full, it gets all settings again in place of the changes.

// sentSettings is what a client has of its user's settings.
type sentSettings struct {
	ver uint64 // of the newest settings or change that it was sent
	due bool   // all settings are to be sent when the socket has room
}

// settingsDue lets a client with a new or resumed subscription get all settings.
func (w *worker) settingsDue(c *Subscriber, s *Subscription) {
	if s.Filter.MatchMe(topic.MeSettings) {
		c.settings.due = true // the caller serves the client
	}
}

// userSettingsChanged sends changes to the devices of their users.
func (w *worker) userSettingsChanged(changes []storage.SettingsChange) {
	for i := range changes {
		x := &changes[i]
		var payload []byte
		for c := range w.settingsReaders.of(presence.User(x.User)) {
			if c.detached || c.settings.due || c.settings.ver >= x.Ver {
				continue // all settings, sent or due, include the change
			}
			if !w.hasRoom(c) {
				c.settings.due = true
				continue
			}
			if payload == nil {
				payload = w.p.cfg.Calls.SettingsChangePayload(x)
			}
			c.settings.ver = x.Ver
			w.sendMe(c, topic.MeSettings, payload, 0, nil)
		}
	}
}

// sendPendingSettings sends a client all settings if they are due and its socket has room. A user without settings gets
// nothing.
func (w *worker) sendPendingSettings(c *Subscriber) {
	if !c.settings.due || !w.hasRoom(c) {
		return
	}
	c.settings.due = false
	s, err := w.p.cfg.Store.UserSettings(storage.UserKey(c.user()))
	if err != nil {
		w.p.log.Error("read settings", "user", c.Session.User, "err", err)
		c.Disconnect(frame.ReasonImplementation) // the client must not miss a change
		return
	}
	if c.settings.ver = s.Ver; s.Ver == 0 {
		return
	}
	p := frame.Publish{
		Topic: topic.MeTopic(c.Session.NS, topic.MeSettings), Payload: w.p.cfg.Calls.SettingsPayload(&s), Retain: true, Text: true,
	}
	w.sendMatched(c, c.subs, &p, func(s *Subscription) bool { return s.Filter.MatchMe(topic.MeSettings) })
}

// resetSettings sends every client all settings, after the store was replaced.
func (w *worker) resetSettings() {
	for _, clients := range w.settingsReaders {
		for c := range clients.All() {
			c.settings.due = true
			c.Wake()
		}
	}
}

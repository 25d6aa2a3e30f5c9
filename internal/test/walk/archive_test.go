package walk

import (
	"fmt"
	"slices"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
)

// restartArchive resumes the stored session of the namespace on $all/, or begins it. Mostly it leaves again at once.
func (s scene) restartArchive() {
	if !s.isServed() {
		return
	}
	token, last := s.operatorToken(), s.space().archive
	client, err := mqtttest.TryDial(s.t, s.node().At(), mqtttest.Options{
		Flavour: mqtttest.Flavour{Version: pick[byte](s, mqtttest.V311, mqtttest.V5)},
		User:    "-", Password: token.secret, ClientID: "archive", Keep: true,
	})
	s.must(err)
	conn := &connection{Client: client, token: token, entries: map[string]object{}}
	isResumed := last.conns != nil && conn.Connack.SessionPresent
	s.note("the archive of %s connects, and resumes: %t", s.ns, isResumed)
	if !isResumed {
		conn.Subscribe(s.ns+"/me/sync", "$all/"+s.ns+"/rooms/+/msg/#")
	}
	sim.Settle()
	now := session{[]*connection{conn}, s.allHeads()}
	if isResumed {
		now.conns = append(now.conns, last.conns...)
		s.checkArchive(now, last.heads)
	}
	s.space().archive = now
	if leave := pick(s, conn.Disconnect, conn.Cut, conn.Cut, nil); leave != nil {
		leave()
	}
}

func (s scene) allHeads() map[string]uint64 {
	names, err := s.nodes[0].Store().RoomIDs(s.ns, "", 1000)
	s.must(err)
	heads := map[string]uint64{}
	for _, name := range names {
		if r, _ := s.stored(name, ""); r != nil {
			heads[name] = r.Head.Seq
		}
	}
	return heads
}

// checkArchive checks that the archive has each newer entry of the admin's export with the same text, or a gap.
// It may have more, because a message can be deleted or expire after its delivery.
func (s scene) checkArchive(archive session, checked map[string]uint64) {
	for _, conn := range archive.conns {
		conn.receive()
	}
	for _, packet := range archive.conns[0].unchecked {
		s.checkResponse(archive.conns[0].token, "room.export", packet)
	}
	for _, name := range sortedKeys(archive.heads) {
		if archive.heads[name] <= checked[name] {
			continue
		}
		for _, line := range linesOf(s.exportOf(name), "entry") {
			entry := decode(line).child("entry")
			seq := entry.number("seq")
			if seq <= checked[name] || seq > archive.heads[name] {
				continue
			}
			s.expectAgreement("the export and the archive", func() (string, string) {
				if slices.ContainsFunc(archive.conns, func(c *connection) bool { return c.hasRecord(name, entry) }) {
					return "", ""
				}
				conn := archive.conns[0]
				return fmt.Sprint(name, " ", line), encode(conn.entries[entryKey(name, seq)]) + " " + encode(conn.syncs)
			})
		}
	}
}

// hasRecord reports whether the connection has received an entry with all its texts, or a gap that contains it.
func (conn *connection) hasRecord(room string, entry object) bool {
	conn.receive()
	declaresExpiry := func(sync object) bool { return sync["room"] == room && sync.child("skipped").number("expired") > 0 }
	if entry["deleted"] == true && slices.ContainsFunc(conn.syncs, declaresExpiry) { // The export has only a stub too.
		return true
	}
	got := conn.entries[entryKey(room, entry.number("seq"))]
	isMissing := func(mark string) bool { return !slices.Contains(contentMarks(got), mark) }
	return conn.accountsFor(room, entry.number("seq")) &&
		(got == nil || !slices.ContainsFunc(contentMarks(entry), isMissing))
}

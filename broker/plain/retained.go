package plain

import (
	"slices"

	"github.com/madang-chat/madang/internal/wildcard"
	"github.com/madang-chat/madang/storage"
)

// scan sends the retained values for a new subscription, page by page. Messages of the log wait meanwhile, so that no
// retained value follows a newer message of its topic.
type scan struct {
	filter *filter
	upto   uint64 // newer values arrive from the log
	page   []*storage.PlainMessage
	from   string // topic at which the next page begins
	isLast bool   // there is no next page
}

// startScan begins a scan, or begins it again. sys has the values for a filter on $SYS, which are not stored. The
// stored states of bridges follow them.
func (s *Session) startScan(f *filter, upto uint64, sys []*storage.PlainMessage) {
	x := &scan{filter: f, upto: upto}
	for _, m := range sys {
		if wildcard.Match(f.Filter, m.Topic) {
			x.page = append(x.page, m)
		}
	}
	s.endScan(f)
	s.scans = append(s.scans, x)
	s.saveDue = s.saveDue || s.isPersistent && f.QoS > 0
}

func (s *Session) endScan(f *filter) {
	s.scans = shrink(slices.DeleteFunc(s.scans, func(x *scan) bool { return x.filter == f }))
}

// sendRetained sends retained values, and reports whether all scans have ended.
func (s *Session) sendRetained() bool {
	for len(s.scans) > 0 {
		x := s.scans[0]
		for ; len(x.page) > 0; x.page = x.page[1:] {
			m := x.page[0]
			var f flight
			if m.Seq > x.upto || s.expired(m) || !x.filter.addOptions(&f.PlainDelivery, m) {
				continue
			}
			f.PacketID, f.Retain, f.Topic = retainedIDs.idFor(m.Seq), true, m.Topic
			if !s.transmit(m, &f, false) {
				return false
			}
		}
		if !x.isLast {
			s.readRetained(x)
			return false
		}
		s.endScan(x.filter)
		s.hasChanged = true
	}
	return true
}

func (s *Session) readRetained(x *scan) {
	var page []*storage.PlainMessage
	name, from := x.filter.Filter, x.from
	s.read(func(store *storage.Store) (err error) {
		page, from, err = store.Retained(name, from)
		return err
	}, func() { x.page, x.from, x.isLast = page, from, from == "" })
}

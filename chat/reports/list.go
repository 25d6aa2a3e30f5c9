package reports

import (
	"context"
	"encoding/base64"
	"encoding/json"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// Reported messages of one page.
const (
	defaultPage = 50
	maxPage     = 200
)

// Values of the status of a reported message.
const (
	statusOpen     = "open"
	statusResolved = "resolved"
)

// ReportsInput are the params of reports.list.
type ReportsInput struct {
	Room   string `json:"room,omitempty" doc:"id of the room; without it, admins get the reports of all rooms"`
	Status string `json:"status,omitempty" enum:"open,resolved" doc:"open by default"`
	Limit  int    `json:"limit,omitempty" minimum:"0" doc:"messages per page, 50 by default, at most 200"`
	After  string `json:"after,omitempty" doc:"next of the previous page"`

	rpc.PageSize
}

// ReportsPage is a page of reported messages.
type ReportsPage struct {
	Reports []Report `json:"reports" doc:"the reported messages, newest report first"`
	More    bool     `json:"more"`
	Next    string   `json:"next,omitempty"`
}

// Report is a message with all its reports.
type Report struct {
	Room       string            `json:"room"`
	Seq        uint64            `json:"seq" doc:"seq of the message"`
	Message    json.RawMessage   `json:"message,omitempty" doc:"the message as it was reported; absent after its writer was erased"`
	Later      []json.RawMessage `json:"later,omitempty" doc:"at most two later versions of the message that were reported too"`
	Omitted    bool              `json:"omitted,omitempty" doc:"message, later and reporters are left out, because they exceed the size of a page"`
	From       string            `json:"from"`
	Count      uint64            `json:"count" doc:"number of reports, with those of deleted users"`
	Reasons    map[string]uint64 `json:"reasons" doc:"number of reports by reason"`
	Reporters  []Reporter        `json:"reporters" doc:"the newest 20 reports, newest first"`
	FirstAt    int64             `json:"first_at" doc:"time of the first report, in ms since the epoch"`
	LastAt     int64             `json:"last_at" doc:"time of the newest report, in ms since the epoch"`
	Status     string            `json:"status" enum:"open,resolved" doc:"a new report opens a resolved message again"`
	Resolution *Resolution       `json:"resolution,omitempty" doc:"the decision, if the status is resolved"`
}

// Reporter is the report of one user.
type Reporter struct {
	User   string `json:"user"`
	Reason string `json:"reason" enum:"spam,abuse,sexual,violence,other" doc:"what is wrong with the message"`
	Text   string `json:"text,omitempty" doc:"details that the user gave"`
	At     int64  `json:"at" doc:"time of the report, in ms since the epoch"`
}

// Resolution is a moderator's decision.
type Resolution struct {
	By     string `json:"by"`
	Action string `json:"action" enum:"dismiss,delete,mute,ban" doc:"what the moderator has done"`
	Note   string `json:"note,omitempty" doc:"the moderator's note"`
	At     int64  `json:"at" doc:"time of the decision, in ms since the epoch"`
}

func (s *service) list(_ context.Context, id auth.Identity, in ReportsInput) (ReportsPage, error) {
	limit, err := rpc.PageLimit(in.Limit, defaultPage, maxPage)
	if err != nil {
		return ReportsPage{}, err
	}
	after, err := in.check()
	if err != nil {
		return ReportsPage{}, err
	}
	reader, err := s.moderator(id, in.Room)
	if err != nil {
		return ReportsPage{}, err
	}
	page, left := ReportsPage{Reports: []Report{}}, in.Bytes()
	list := storage.RoomKey{NS: id.Namespace, Room: in.Room}
	if err := s.store.Reports(list, in.Status == statusResolved, reader, after, func(stored *storage.ListedReport) bool {
		r, size := reportWithin(stored, in.Bytes())
		if left -= size; len(page.Reports) == limit || left < 0 && len(page.Reports) > 0 {
			page.More, page.Next = true, base64.RawURLEncoding.EncodeToString(after)
			return false
		}
		page.Reports, after = append(page.Reports, r), stored.Place()
		return true
	}); err != nil {
		return ReportsPage{}, s.calls.StoreError(err)
	}
	return page, nil
}

// check checks the params, and returns the place after which the page begins.
func (in *ReportsInput) check() (after []byte, err error) {
	if in.Room != "" && !topic.IsRoom(in.Room) {
		return nil, topic.BadRoom(in.Room)
	}
	if in.Status != "" {
		if err := checkChoice("status", in.Status, []string{statusOpen, statusResolved}); err != nil {
			return nil, err
		}
	}
	if after, err = base64.RawURLEncoding.DecodeString(in.After); err != nil {
		return nil, problem.New(problem.BadPayload, "after must be the next of the previous page.")
	}
	return after, nil
}

// reportWithin returns a report and its size as JSON. If it exceeds a whole page it loses its large parts, so that clients
// can page past it.
func reportWithin(stored *storage.ListedReport, pageBytes int) (Report, int) {
	r := reportOf(stored)
	b, err := json.Marshal(r)
	if err == nil && len(b) < pageBytes {
		return r, len(b) + 1
	}
	r.Message, r.Later, r.Reporters, r.Omitted = nil, nil, []Reporter{}, true
	return r, pageBytes
}

func reportOf(m *storage.ListedReport) Report {
	r := Report{
		Room: m.Room.Room, Seq: m.Seq, From: m.From, Count: m.Count(), FirstAt: m.FirstAt, LastAt: m.LastAt, Status: statusOpen,
		Reasons: map[string]uint64{}, Reporters: make([]Reporter, len(m.Reports)),
	}
	for i, version := range m.Copies {
		if i == 0 {
			r.Message = version
		} else {
			r.Later = append(r.Later, version)
		}
	}
	for _, c := range m.Reasons {
		r.Reasons[c.Reason] = c.N
	}
	for i, u := range m.Reports {
		r.Reporters[i] = Reporter{User: m.Recent[i], Reason: u.Reason, Text: u.Text, At: u.At}
	}
	if d := m.Resolution; d != nil {
		r.Status, r.Resolution = statusResolved, &Resolution{By: d.By, Action: d.Action, Note: d.Note, At: d.At}
	}
	return r
}

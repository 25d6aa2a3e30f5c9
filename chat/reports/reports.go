// Package reports has the calls with which users report messages, and moderators list and resolve the reports.
package reports

import (
	"context"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/current"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// maxText limits the text of a report and the note of a resolution, in characters.
const maxText = 512

type service struct {
	calls   *calls.Calls
	store   *storage.Store
	streams current.Streams
	perDay  func() int
}

// Rows returns the calls of this package. perDay returns the current value of limits.reports_per_day.
func Rows(c *calls.Calls, store *storage.Store, streams current.Streams, perDay func() int) []*rpc.Call {
	s := &service{calls: c, store: store, streams: streams, perDay: perDay}
	return rpc.About("moderation",
		rpc.Define("report", "POST /rooms/{room}/messages/{seq}/report", auth.ScopeSendAs, "Report a message to the moderators\n"+
			"Its writer does not learn of the report.", s.report, rpc.Conflict),
		rpc.Define("reports.list", "GET /reports", auth.ScopeModerate, "List reported messages, as a moderator\n"+
			"The newest report comes first. Your own messages are left out.", s.list, rpc.Strong, rpc.Heavy, rpc.NotFound),
		rpc.Define("reports.resolve", "POST /reports/{room}/{seq}/resolve", auth.ScopeModerate,
			"Carry out and record the decision about a reported message\n"+
				"An action that is already in effect is only recorded.", s.resolve, rpc.Conflict),
	)
}

// ReportInput are the params of report.
type ReportInput struct {
	Room   string `json:"room" doc:"id of the room"`
	Seq    uint64 `json:"seq" doc:"seq of the message"`
	Reason string `json:"reason" enum:"spam,abuse,sexual,violence,other" doc:"what is wrong with the message"`
	Text   string `json:"text,omitempty" doc:"details for the moderators, at most 512 characters"`
}

// ResolveInput are the params of reports.resolve.
type ResolveInput struct {
	Room   string `json:"room" doc:"id of the room"`
	Seq    uint64 `json:"seq" doc:"seq of the message"`
	Action string `json:"action" enum:"dismiss,delete,mute,ban" doc:"what to do with the message or its sender"`
	Note   string `json:"note,omitempty" doc:"stored in the audit log of the room, at most 512 characters"`

	Seconds int64 `json:"seconds,omitempty" doc:"duration of a mute or ban; by default the current one stays, or no end"`
}

// ReportChange is the result of report and reports.resolve.
type ReportChange struct {
	Room    string `json:"room"`
	Seq     uint64 `json:"seq" doc:"seq of the message"`
	Changed bool   `json:"changed"`
}

func (s *service) report(ctx context.Context, id auth.Identity, in ReportInput) (ReportChange, error) {
	if err := guest.Refuse(id, "report messages"); err != nil {
		return ReportChange{}, err
	}
	if !topic.ValidUser(id.User) {
		return ReportChange{}, problem.New(problem.Forbidden, "Service keys cannot report messages; name a user in the header Madang-As.")
	}
	if err := checkChoice("reason", in.Reason, command.ReportReasons); err != nil {
		return ReportChange{}, err
	}
	if err := checkText("text", in.Text); err != nil {
		return ReportChange{}, err
	}
	room, _, err := s.calls.Readable(id, in.Room)
	if err != nil {
		return ReportChange{}, err
	}
	cmd := &command.Report{
		Room: room.Key, By: calls.ActorOf(id), ReadsAll: id.Admin || id.Auditor,
		Seq: in.Seq, Reason: in.Reason, Text: in.Text, PerDay: s.perDay(),
	}
	if cmd.Copy, cmd.Edit, err = s.copyOf(room, in.Seq); err != nil {
		return ReportChange{}, err
	}
	return s.commit(ctx, cmd, in.Room, in.Seq, func() (bool, error) { return s.store.HasReported(room.Key, in.Seq, id.User) })
}

// copyOf returns a message of the reader's history in its current form, and the seq of its newest edit. The copy lacks
// reactions and mentions, so that it names no user but the writer. Apply refuses a deleted message.
func (s *service) copyOf(room *storage.Room, seq uint64) (message []byte, editSeq uint64, err error) {
	e, err := s.store.ViewOf(room).Get(seq)
	if err != nil {
		return nil, 0, s.calls.StoreError(err)
	}
	if e == nil {
		return nil, 0, problem.New(problem.NotFound, "Room %q has no message %d.", room.Key.Room, seq)
	}
	m, err := current.Read(s.store, s.streams, room.Key, e)
	if err != nil {
		return nil, 0, s.calls.StoreError(err)
	}
	if m.Edit != nil {
		editSeq = m.Edit.Seq
	}
	m.Fold = storage.Fold{}
	return storage.WithEnvelopeKey(m.JSON(), "mentions", nil), editSeq, nil
}

func (s *service) resolve(ctx context.Context, id auth.Identity, in ResolveInput) (ReportChange, error) {
	if err := checkChoice("action", in.Action, command.ReportActions); err != nil {
		return ReportChange{}, err
	}
	if err := checkText("note", in.Note); err != nil {
		return ReportChange{}, err
	}
	if !topic.IsRoom(in.Room) {
		return ReportChange{}, topic.BadRoom(in.Room)
	}
	if in.Seconds != 0 && in.Action != "mute" && in.Action != "ban" {
		return ReportChange{}, problem.New(problem.BadPayload, "seconds is for the actions mute and ban; leave it out.")
	}
	reader, err := s.moderator(id, in.Room)
	if err != nil {
		return ReportChange{}, err
	}
	hasActed, err := s.carryOut(ctx, id, reader, in)
	if err != nil {
		return ReportChange{}, err
	}
	k := storage.RoomKey{NS: id.Namespace, Room: in.Room}
	cmd := &command.ResolveReport{Room: k, By: calls.ActorOf(id), Seq: in.Seq, Action: in.Action, Note: in.Note}
	change, err := s.commit(ctx, cmd, in.Room, in.Seq, func() (bool, error) {
		m, err := s.store.ReportedMessage(k, in.Seq)
		return m != nil && m.Resolution != nil, err
	})
	change.Changed = change.Changed || hasActed
	return change, err
}

// commit commits a command, and waits until isVisible finds the change in this node's store.
func (s *service) commit(ctx context.Context, cmd command.Command, room string, seq uint64, isVisible func() (bool, error)) (ReportChange, error) {
	res, err := s.calls.Write(ctx, cmd)
	if err != nil {
		return ReportChange{}, err
	}
	if err := s.calls.Settle(ctx, isVisible); err != nil {
		return ReportChange{}, s.calls.StoreError(err)
	}
	return ReportChange{Room: room, Seq: seq, Changed: !res.Present}, nil
}

// moderator returns which reports of a room the caller sees, or the refusal. The room "" stands for the whole namespace.
func (s *service) moderator(id auth.Identity, name string) (storage.ReportReader, error) {
	reader := storage.ReportReader{User: id.User}
	if err := guest.Refuse(id, "moderate rooms"); err != nil || id.Admin {
		return reader, err
	}
	if name == "" {
		return reader, problem.New(problem.Forbidden, "Only admins may list the reports of all rooms; name a room that you moderate.")
	}
	room, role, err := s.calls.Readable(id, name)
	if err != nil {
		return reader, err
	}
	if role != command.RoleOwner && role != command.RoleOperator || room.Kind == command.Direct {
		return reader, problem.New(problem.Forbidden, "Only owners and operators of a group room, and admins, may handle its reports.")
	}
	reader.AfterPos, reader.FromSeq = room.MadePos, room.VisibleFrom
	return reader, nil
}

func checkChoice(name, value string, choices []string) error {
	if !slices.Contains(choices, value) {
		return problem.New(problem.BadPayload, "%s must be one of %s, not %.40q.", name, strings.Join(choices, ", "), value)
	}
	return nil
}

func checkText(name, value string) error {
	if !utf8.ValidString(value) || !text.Fits(value, maxText) {
		return problem.New(problem.BadPayload, "%s must be UTF-8 of at most %d characters.", name, maxText)
	}
	return nil
}

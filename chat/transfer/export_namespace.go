package transfer

import (
	"context"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// The export of a namespace contains complete exports of its users and rooms, each with its own first and last line:
//
//	{"madang":"namespace","version":1,"namespace","at"}
//	{"rules":{..}}      as namespace.get returns them
//	{"limits":{"max_users","max_file_bytes","suspended"}}
//	{"broadcast":{..}}  as delivered
//	{"madang":"user",..} .. {"end":{..}}  the account and the relations; the rooms have what the user wrote
//	{"madang":"room",..} .. {"end":{..}}
//	{"end":{"lines":n,"lost_files":n,"rooms":n,"users":n}}

// ExportNamespace returns the export of a namespace, if the caller may have it. Each room is exported as it is when its
// turn comes.
func (s *Service) ExportNamespace(id auth.Identity, ns string) (*Export, error) {
	if !id.Admin { // The scope namespaces alone reads no messages.
		return nil, problem.New(problem.Forbidden, "Only admins can export a namespace.")
	}
	if err := s.calls.CheckTenantReader(id, ns); err != nil {
		return nil, err
	}
	id.Namespace = ns
	_, now := s.cfg.Store.Applied()
	e := &Export{service: s, reader: id, totals: map[string]int{"users": 0, "rooms": 0}}
	e.head = ExportHead{Madang: "namespace", Version: exportVersion, Namespace: ns, At: now}
	e.run = func(ctx context.Context) error {
		for _, write := range []func(context.Context, string) error{e.rules, e.broadcasts, e.users, e.rooms} {
			if err := write(ctx, ns); err != nil {
				return err
			}
		}
		return nil
	}
	return e, nil
}

func (e *Export) rules(ctx context.Context, ns string) error {
	rules, err := e.service.calls.Namespace(ctx, e.reader, calls.NamespaceInput{})
	rules.Admin = false
	if err == nil {
		err = e.line("rules", rules)
	}
	if err != nil {
		return err
	}
	t := e.service.cfg.Store.Tenant(ns)
	return e.line("limits", map[string]any{
		"max_users": t.MaxUsers, "max_file_bytes": t.MaxFileBytes, "suspended": t.SuspendedAt != 0,
	})
}

func (e *Export) broadcasts(_ context.Context, ns string) error {
	s, k := e.service.cfg.Store, command.BroadcastLog(ns)
	log, err := s.PeekRoom(k)
	if log == nil {
		return err
	}
	for from := log.Head.First; ; {
		entries, err := s.View(k).Record().Page(from, log.Head.Seq, exportEntries, exportBytes)
		if len(entries) == 0 {
			return err
		}
		for _, x := range entries {
			if err := e.raw("broadcast", x.JSON); err != nil {
				return err
			}
			from = x.Seq + 1
		}
	}
}

func (e *Export) users(ctx context.Context, ns string) error {
	s := e.service.cfg.Store
	page := func(after string) ([]string, error) { return s.UserIDs(ns, after, exportRecords) }
	return eachRecord(page, func(user string) error {
		part := &Export{service: e.service, head: ExportHead{Madang: "user", Version: exportVersion, User: user}}
		part.run = func(context.Context) error {
			x := &userExport{Export: part, UserKey: storage.UserKey{NS: ns, User: user}, s: s, caller: e.reader.User}
			if err := x.account(); err != nil {
				return err
			}
			return x.relations()
		}
		return e.include(ctx, "users", part)
	})
}

func (e *Export) rooms(ctx context.Context, ns string) error {
	s := e.service.cfg.Store
	page := func(after string) ([]string, error) { return s.RoomIDs(ns, after, exportRecords) }
	return eachRecord(page, func(name string) error {
		room, err := s.PeekRoom(storage.RoomKey{NS: ns, Room: name})
		if room == nil || room.Deleted { // It was deleted meanwhile.
			return err
		}
		part, err := e.service.exportOf(e.reader, room, 0)
		if err != nil {
			return err
		}
		return e.include(ctx, "rooms", part)
	})
}

// include writes another export as a part of e, and counts it under a name.
func (e *Export) include(ctx context.Context, total string, part *Export) error {
	if err := part.WriteTo(ctx, e.w); err != nil {
		return err
	}
	e.lines += part.lines
	e.lostFiles += part.lostFiles
	e.totals[total]++
	return ctx.Err()
}

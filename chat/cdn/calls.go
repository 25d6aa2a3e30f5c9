package cdn

import (
	"context"
	"math"
	"net/netip"
	"strconv"
	"strings"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
)

// Rows returns the calls of this package. Package api serves the first two with headers for caches.
func (s *Service) Rows() []*rpc.Call {
	read := func(isFirst bool) func(context.Context, auth.Identity, calls.RoomInput) (Recent, error) {
		return func(ctx context.Context, _ auth.Identity, in calls.RoomInput) (Recent, error) {
			response, err := s.Read(ctx, in.Room, isFirst)
			if err != nil {
				return Recent{}, err
			}
			return *response.Recent, nil
		}
	}
	reads := rpc.About("messages",
		rpc.Define("recent", "GET /rooms/{room}/recent", 0, "Get the last 10 s of a public room, as a CDN may cache it\n"+
			"The node ignores tokens, cookies and the query. In a fast room the messages are a sample.",
			read(false), rpc.NoRPC, rpc.NoLogin),
		rpc.Define("recent.first", "GET /rooms/{room}/recent/first", 0,
			"Get the newest 50 messages and the pin of a public room, as a CDN may cache them",
			read(true), rpc.NoRPC, rpc.NoLogin),
	)
	return append(reads, rpc.About("presence",
		rpc.Define("viewers.report", "POST /rooms/{room}/viewers/{id}", 0, "Count as a viewer of a public room\n"+
			"Call it every 14 s while id / 2^32 is below the share of the call recent.",
			s.report, rpc.NoRPC, rpc.NoLogin, rpc.NoQuota),
		rpc.Define("viewers.cheer", "POST /rooms/{room}/cheers/{name}", auth.ScopeSendAs,
			"Cheer for all viewers whom you stand for in the sample\n"+
				"Call it only with the probability that the call recent gives as share.", s.cheer, rpc.NoRPC),
	)...)
}

// ViewerReportInput are the params of viewers.report.
type ViewerReportInput struct {
	Room string `json:"room" doc:"id of the room"`
	ID   uint64 `json:"id" maximum:"4294967295" doc:"a random number of 32 bits, which the viewer keeps while it watches"`
}

// ViewerCheerInput are the params of viewers.cheer.
type ViewerCheerInput struct {
	Room string `json:"room" doc:"id of the room"`
	Name string `json:"name" doc:"name of the cheer, such as heart"`
}

// Counted is the result of viewers.report and viewers.cheer.
type Counted struct {
	Counted bool `json:"counted" doc:"false for an early repeat, and above the limit of an address"`
}

func (s *Service) report(ctx context.Context, _ auth.Identity, in ViewerReportInput) (Counted, error) {
	if in.ID > math.MaxUint32 {
		return Counted{}, problem.New(problem.BadPayload, "id must be a random number of 32 bits.")
	}
	if _, err := s.publicRoom(ctx, in.Room); err != nil {
		return Counted{}, err
	}
	origin := limit.OriginOf(auth.AddrOf(ctx))
	isCounted := s.addReport(in.Room, uint32(in.ID), origin)
	if isCounted {
		s.cfg.SendPeers(in.Room+"/"+strconv.FormatUint(in.ID, 10), origin.AsSlice())
	}
	return Counted{isCounted}, nil
}

// Receive takes a report that another node has got. It ignores a malformed one, and does not block.
func (s *Service) Receive(slot string, data []byte) {
	name, number, _ := strings.Cut(slot, "/")
	origin, _ := netip.AddrFromSlice(data) // invalid if the address is unknown
	if id, err := strconv.ParseUint(number, 10, 32); err == nil && topic.ValidRoom(name) {
		s.addReport(name, uint32(id), origin)
	}
}

func (s *Service) addReport(name string, id uint32, origin netip.Addr) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.useLocked(name).audience.add(id, origin, clock.Now())
}

func (s *Service) cheer(ctx context.Context, id auth.Identity, in ViewerCheerInput) (Counted, error) {
	if err := guest.Refuse(id, "cheer"); err != nil {
		return Counted{}, err
	}
	if !topic.ValidType(in.Name) {
		return Counted{}, problem.New(problem.BadPayload, "name: %.40q is not a name for a cheer, such as heart.", in.Name)
	}
	state, err := s.publicRoom(ctx, in.Room)
	if err != nil {
		return Counted{}, err
	}
	if id.Namespace != state.Key.NS {
		return Counted{}, ErrNotPublic
	}
	if bad := s.cfg.Calls.Access().MayWriteLive(id, state.Key); bad != nil {
		return Counted{}, bad
	}
	s.mu.Lock()
	r := s.useLocked(in.Room)
	isAllowed, weight := r.cheers.allow(limit.OriginOf(auth.AddrOf(ctx))), r.audience.weight()
	s.mu.Unlock()
	if isAllowed {
		if bad := s.cfg.Cheer(state.Key, in.Name, weight); bad != nil {
			return Counted{}, bad
		}
	}
	return Counted{isAllowed}, nil
}

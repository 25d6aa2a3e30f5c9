package api

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"net/netip"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/quota"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
)

// Limits for streams and long polls.
const (
	eventsBeat        = 15 * time.Second // between comments that keep proxies from closing an idle stream
	eventsWrite       = 30 * time.Second // for the client to read what was written
	longPoll          = 25 * time.Second // longest wait
	maxEvents         = 1000             // streams and long polls at the same time,
	maxEventsOfOne    = 20               // and those of one user,
	maxEventsOfGuests = maxEvents / 4    // or of all guests of one address
)

type eventsRequest struct {
	Room        string           `path:"room" doc:"the room's id"`
	After       optional[uint64] `query:"after" doc:"entries after this seq; by default only new entries"`
	LastEventID optional[uint64] `header:"Last-Event-ID" doc:"the same as after; browsers send it when they reconnect"`
	LastQuery   optional[uint64] `query:"lastEventId" doc:"the same, for libraries that cannot set the header"`
	Wait        optional[uint64] `query:"wait" doc:"seconds, at most 25: a long poll in place of a stream"`
	Accept      string           `header:"Accept" hidden:"true"`
}

func (a *API) registerEvents(h huma.API) {
	events := a.operation("events")
	huma.Register(h, events, func(ctx context.Context, in *eventsRequest) (*huma.StreamResponse, error) {
		// A client that reconnects sends its original URL, too.
		after := cmp.Or(in.LastEventID.pointer(), in.LastQuery.pointer(), in.After.pointer())
		who, _ := ctx.Value(identityKey{}).(*who)
		leave, bad := a.streams.enter(who)
		if bad != nil {
			return nil, fail(bad)
		}
		f, err := a.cfg.Calls.Follow(identityOf(ctx), in.Room, after)
		if err != nil {
			leave()
			return nil, fail(err)
		}
		wait := in.Wait.pointer()
		return &huma.StreamResponse{Body: func(hc huma.Context) {
			defer leave()
			defer f.Close()
			r, w := humago.Unwrap(hc)
			ctx, cancel := context.WithCancel(r.Context())
			defer cancel()
			defer context.AfterFunc(a.streams.ctx, cancel)()
			if r.Method == http.MethodHead { // it would last until the time limit
				w.Header().Set("Content-Type", "text/event-stream")
				return
			}
			there := func() error { return a.cfg.Calls.StillThere(identityOf(hc.Context())) }
			if wait != nil || !takesEvents(in.Accept) {
				poll(ctx, w, f, wait, there)
				return
			}
			if id := identityOf(hc.Context()); !id.Expires.IsZero() {
				var end context.CancelFunc
				ctx, end = context.WithTimeout(ctx, clock.Until(id.Expires))
				defer end()
			}
			s := &stream{w: w, control: http.NewResponseController(w)}
			s.run(ctx, f, func() bool { return a.streams.ctx.Err() != nil }, there)
		}}, nil
	})
	h.OpenAPI().Paths[events.Path].Get.Responses["200"] = &huma.Response{Description: "OK", Content: map[string]*huma.MediaType{
		"text/event-stream": {Schema: &huma.Schema{Type: huma.TypeString}},
		"application/json":  {Schema: h.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[calls.Polled](), true, "Polled")},
	}}
}

// takesEvents reports whether a client without the parameter wait gets a stream.
func takesEvents(accept string) bool {
	return accept == "" || strings.Contains(accept, "text/event-stream") || strings.Contains(accept, "*/*")
}

// poll answers a long poll with the existing entries, or waits for new ones. Before it answers, it calls there, which
// returns an error if the caller may no longer read.
func poll(ctx context.Context, w http.ResponseWriter, f *calls.Follower, wait *uint64, there func() error) {
	limit := longPoll
	if wait != nil {
		limit = min(time.Duration(min(*wait, 60))*time.Second, longPoll)
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	got, err := f.Next(ctx)
	if err == nil {
		err = there()
	}
	if err != nil {
		writeProblem(w, rpc.ProblemFrom(err))
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_, _ = w.Write(append(got.Polled().AppendJSON(nil), '\n')) // ignore an error: the client is gone
}

// stream writes server-sent events.
type stream struct {
	w       http.ResponseWriter
	control *http.ResponseController
	buf     []byte
}

// run sends new entries until ctx ends, the caller may no longer read the room, or the client stops reading.
func (s *stream) run(ctx context.Context, f *calls.Follower, stopping func() bool, there func() error) {
	_ = s.control.SetReadDeadline(time.Time{}) // further reads only detect a disconnect
	h := s.w.Header()
	h.Set("Content-Type", "text/event-stream")
	h.Set("X-Accel-Buffering", "no") // nginx would buffer the events
	s.w.WriteHeader(http.StatusOK)
	// With an id, a browser resumes after it even if no event comes before the connection breaks.
	s.buf = append(strconv.AppendUint(append(s.buf[:0], "id: "...), f.At(), 10), "\nretry: 1000\n\n"...)
	for s.flush() == nil {
		look, cancel := context.WithTimeout(ctx, eventsBeat)
		got, err := f.Next(look)
		cancel()
		if err == nil && ctx.Err() == nil {
			err = there()
		}
		switch {
		case err != nil:
			s.end(rpc.ProblemFrom(err))
			return
		case stopping():
			return
		case ctx.Err() != nil:
			if ctx.Err() == context.DeadlineExceeded { //nolint:errorlint // Err returns it as it is
				s.end(problem.New(problem.TokenExpired, ""))
			}
			return
		}
		if got.Gap != nil {
			b, err := json.Marshal(got.Gap)
			if err != nil {
				return
			}
			s.event("gap", min(got.Gap.To, got.Head), b)
		}
		for _, e := range got.Entries {
			s.event("", e.Seq, e.JSON)
		}
		if len(s.buf) == 0 {
			s.buf = append(s.buf, ":\n\n"...)
		}
	}
}

// end sends the reason for the end of the stream. It uses the event "problem", because an EventSource cannot
// distinguish an event "error" from a lost connection. "error" follows for clients that only handle that name.
func (s *stream) end(p *problem.Problem) {
	data := p.AppendJSON(nil)
	s.event("problem", 0, data)
	s.event("error", 0, data)
	_ = s.flush() // ignore an error: the client is gone
}

var lineEnds = strings.NewReplacer("\r\n", "\n", "\r", "\n")

// event appends an event. Entries have the name "".
func (s *stream) event(name string, id uint64, data []byte) {
	if id != 0 {
		s.buf = append(strconv.AppendUint(append(s.buf, "id: "...), id, 10), '\n')
	}
	if name != "" {
		s.buf = append(append(append(s.buf, "event: "...), name...), '\n')
	}
	// JSON may contain line breaks between tokens. All kinds that the standard defines must be split.
	for line := range strings.SplitSeq(lineEnds.Replace(string(data)), "\n") {
		s.buf = append(append(append(s.buf, "data: "...), line...), '\n')
	}
	s.buf = append(s.buf, '\n')
}

func (s *stream) flush() error {
	_ = s.control.SetWriteDeadline(clock.Deadline(eventsWrite)) // on an error the server's applies
	_, err := s.w.Write(s.buf)
	s.buf = s.buf[:0]
	if err != nil {
		return err
	}
	return s.control.Flush()
}

// streams limits the number of streams and long polls, and ends them when the node stops.
type streams struct {
	refusals *limit.Refusals

	mu   sync.Mutex
	all  int
	held map[quota.Name]int // number per user or guest address

	ctx context.Context //nolint:containedctx // ends with the listener
	end context.CancelFunc
}

func newStreams(refusals *limit.Refusals) *streams {
	s := &streams{refusals: refusals, held: map[quota.Name]int{}}
	s.ctx, s.end = context.WithCancel(context.Background())
	return s
}

// enter reserves a stream for a caller, unless a limit is reached.
func (s *streams) enter(by *who) (leave func(), bad *problem.Problem) {
	holder, most := quota.Name{}, maxEventsOfOne
	if by != nil {
		holder = quota.Holder(by.Identity, by.addr)
		if by.Guest {
			most = maxEventsOfGuests
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.all >= maxEvents:
		s.refusals.AddCapVictim(limit.EventStreams, netip.Addr{})
		return nil, overloaded()
	case s.held[holder] >= most:
		if by != nil && by.Guest {
			s.refusals.AddCapVictim(limit.GuestEventStreams, by.addr)
		}
		return nil, problem.New(problem.RateLimited, "You have %d streams and polls open, which is the limit.", most).
			After(retryStart)
	}
	s.all++
	s.held[holder]++
	return sync.OnceFunc(func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.all--
		if s.held[holder]--; s.held[holder] == 0 {
			delete(s.held, holder)
		}
	}), nil
}

// EndStreams ends all streams and long polls, before the listener closes.
func (a *API) EndStreams() { a.streams.end() }

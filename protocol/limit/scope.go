package limit

import (
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

// Scope says who shares a limit, and so whom its refusals affect.
type Scope uint8

// The scopes. The zero value is that of a limit which nobody has classified.
const (
	OfClient   Scope = iota + 1 // one user, connection or request; it affects only the client that exceeds it
	OfAddress                   // all clients of an address, which may be one client or a campus
	OfRoom                      // all writers of a room
	OfAll                       // all users of a node, namespace or cluster
	OfResource                  // like OfAll, but another alert reports the shortage
)

// Scope returns who shares the limit.
func (k Key) Scope() Scope {
	switch k {
	case ConnectionsPerAddress, ConnectRate, RegisterRate, VisitorsPerHour, AddressMessagesPerSecond,
		AddressBytesPerSecond:
		return OfAddress
	case RoomMessagesPerSecond, RoomBytesPerSecond:
		return OfRoom
	case ConnectionsPerNamespace, Retained, RetainedBytes, SharedGroups, GuestSessions, Uploads, Tickets:
		return OfAll
	case Connections, ConnectQueue, DiskFree, PendingBytes:
		return OfResource
	case Message, Packet, ConnectPacket, AckWait, InFlight, InFlightBytes, ConnectionBytes, Window, QoS0Lag,
		QoS0LagTime, Stalled, RoomsPerUser, Contacts, ContactsPerDay, RoomsPerDay, ReportsPerDay, SessionsPerUser,
		SessionExpiry, WillDelay, FiltersPerSubscribe, FiltersPerSession, TopicLevels, TopicLength, ClientID, StateKeys,
		StateValue, ConnectTimeout, KeepaliveMin, KeepaliveMax, MessagesPerSecond, BytesPerSecond, FloodRefusals,
		PlainMessagesPerSecond, PlainBytesPerSecond, PlainMessage, PlainFilters, PlainSessions, File, FileBytesPerUser,
		UploadsPerUser, VisitorMessage, VisitorMessagesPerMinute, VisitorFileBytes, KeyMessagesPerSecond,
		KeyBytesPerSecond,
		OutboundBytes: // above it, clients that keep up are still served
		return OfClient
	default:
		return 0
	}
}

const (
	// SeveralUsers is the number of users from which an address or a room does not count as one noisy client.
	SeveralUsers = 5
	maxGroups    = 1024
)

// Users is a set of at most SeveralUsers logins.
type Users map[string]struct{}

// Add adds a login, unless it is empty or the set is full.
func (u Users) Add(login string) {
	if login != "" && len(u) < SeveralUsers {
		u[login] = struct{}{}
	}
}

// Cap names a shared limit that has no configuration key, as an alert shows it.
type Cap string

// The caps.
const (
	EventStreams      Cap = "event streams of a node"
	GuestEventStreams Cap = "event streams of the guests at an address"
	Downloads         Cap = "downloads of a node"
	GuestDownloads    Cap = "downloads of the guests at an address"
)

// group names the clients that share a limit. origin is only valid if the limit is that of an address.
type group struct {
	limit  string
	origin netip.Addr
}

// victims has what Reached needs besides the counts.
type victims struct {
	mu        sync.Mutex
	byGroup   map[group]Users // since the last call of Reached
	counted   [end]uint64     // the counts at that call
	reachedAt map[string]time.Time
}

// AddVictim records whom a limit has rejected, or delayed for long. login is "" if the client is unknown.
func (r *Refusals) AddVictim(k Key, addr netip.Addr, login string) {
	switch k.Scope() {
	case OfAddress:
		r.addVictim(group{k.String(), OriginOf(addr)}, login)
	case OfRoom:
		r.addVictim(group{limit: k.String()}, login)
	default:
	}
}

// AddGuestVictim is AddVictim for a guest. The guests of an address share the write rate of one user.
func (r *Refusals) AddGuestVictim(k Key, addr netip.Addr, login string) {
	switch k {
	case MessagesPerSecond, BytesPerSecond:
		r.addVictim(group{k.String(), OriginOf(addr)}, login)
	default:
		r.AddVictim(k, addr, login)
	}
}

// AddCapVictim records a rejection by a cap. One client can fill GuestDownloads with the pictures of a page, so that
// cap counts only if several users share the address.
func (r *Refusals) AddCapVictim(c Cap, addr netip.Addr) {
	if c == GuestDownloads {
		r.addVictim(group{string(c), OriginOf(addr)}, "")
	} else if r != nil {
		r.victims.mu.Lock()
		defer r.victims.mu.Unlock()
		r.victims.reachLocked(string(c), clock.Now())
	}
}

func (v *victims) reachLocked(limit string, now time.Time) {
	if v.reachedAt == nil {
		v.reachedAt = map[string]time.Time{}
	}
	v.reachedAt[limit] = now
}

func (r *Refusals) addVictim(g group, login string) {
	if r == nil {
		return
	}
	v := &r.victims
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.byGroup == nil {
		v.byGroup = map[group]Users{}
	}
	if v.byGroup[g] == nil && len(v.byGroup) < maxGroups {
		v.byGroup[g] = Users{}
	}
	if users := v.byGroup[g]; users != nil {
		users.Add(login)
	}
}

// Reached returns the sorted keys and caps that have held back ordinary users within the time before now, apart from
// those of OfResource. Call it every few seconds. A rejected socket has no login, so addConnected must add the
// connected users of each origin to its set.
func (r *Refusals) Reached(now time.Time, within time.Duration, addConnected func(map[netip.Addr]Users)) []string {
	v := &r.victims
	v.mu.Lock()
	groups := v.byGroup
	v.byGroup = nil
	v.mu.Unlock()
	connected := map[netip.Addr]Users{}
	for g := range groups {
		if g.origin.IsValid() {
			connected[g.origin] = Users{}
		}
	}
	if len(connected) > 0 {
		addConnected(connected)
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	for g, users := range groups {
		if max(len(users), len(connected[g.origin])) >= SeveralUsers {
			v.reachLocked(g.limit, now)
		}
	}
	for _, k := range Keys() {
		if n := r.Count(k); n > v.counted[k] && k.Scope() == OfAll {
			v.counted[k] = n
			v.reachLocked(k.String(), now)
		}
	}
	maps.DeleteFunc(v.reachedAt, func(_ string, at time.Time) bool { return now.Sub(at) >= within })
	return slices.Sorted(maps.Keys(v.reachedAt))
}

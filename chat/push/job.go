package push

import (
	"strings"
	"time"

	"github.com/madang-chat/madang/chat/push/provider"
	"github.com/madang-chat/madang/storage"
)

// target is the notification of one room or inbox on one device. A clear without a room only sets the badge.
type target struct {
	isClear                bool // the job removes the notification
	room                   storage.RoomKey
	user, provider, device string
}

func (t target) userKey() storage.UserKey { return storage.UserKey{NS: t.room.NS, User: t.user} }

// jobKey is a target in one string, which takes less than half the memory.
type jobKey string

func (t target) key() jobKey {
	kind := "a"
	if t.isClear {
		kind = "c"
	}
	return jobKey(strings.Join([]string{kind, t.room.NS, t.room.Room, t.user, t.provider, t.device}, "\x00"))
}

func (k jobKey) target() target {
	p := strings.SplitN(string(k), "\x00", 6)
	return target{isClear: p[0] == "c", room: storage.RoomKey{NS: p[1], Room: p[2]}, user: p[3], provider: p[4], device: p[5]}
}

// rank orders the due jobs of a host.
type rank uint8

const (
	rankPersonal rank = iota // a direct room or a mention
	rankMessage
	rankClear
)

// jobState says which queue has a job.
type jobState uint8

const (
	waitsForTime jobState = iota // in the schedule's timers
	waitsForHost                 // in the queue of its host
	inFlight                     // in no queue
)

// job is a push that a target is to get. It has neither text nor token: the attempt reads them.
type job struct {
	place

	key   jobKey
	host  *host
	from  uint64 // oldest message that the job stands for
	seq   uint64 // newest message
	item  uint64 // feed item from which a new leader would make the job again; 0 = none
	due   time.Duration
	since time.Duration // when the newest message was due, or the job became a retry by its own failure
	next  *draft        // has the messages that came while this job was in flight
	tries uint8         // failed attempts
	rank  rank
	state jobState

	isThrottled bool // the service has asked for the pause after the last attempt
}

// merge makes a job stand for a newer one too. The pause after a failure ends, unless the service has asked for it or
// the whole host fails. The failure may have concerned only one payload or one server.
func (j *job) merge(newer *job) {
	if newer.seq > j.seq || newer.item != 0 { // the job for an edit has an earlier seq and no item
		j.seq, j.item = newer.seq, newer.item
	}
	j.since, j.rank = max(j.since, newer.since), min(j.rank, newer.rank)
	if j.tries > 0 && !j.isThrottled && j.host.failures < maxFailures {
		j.tries = 0
	}
	if j.tries == 0 {
		j.due = min(j.due, newer.due)
	}
}

// isRetry reports whether the job has failed, or waits for a host that keeps failing or is slow.
func (j *job) isRetry() bool { return j.tries > 0 || j.host.failures >= maxFailures || j.host.isSlow }

// hostKey names one host of one provider.
type hostKey struct {
	ns       string // "" for Web Push, which serves all namespaces
	provider string
	name     string
}

// route is the host of a token.
type route struct {
	key   hostKey
	token string
}

func routeOf(ns string, p provider.Provider, token string) route {
	if p.Name() == provider.WebPush {
		ns = ""
	}
	return route{hostKey{ns, p.Name(), p.Host(token)}, token}
}

// guessRoute is routeOf without the parse of a subscription, which would be half the work of a round. The attempt checks
// the route, and moves the job if the guess was wrong.
func guessRoute(ns string, p provider.Provider, token string) route {
	rest, isNormal := strings.CutPrefix(token, `{"endpoint":"https://`)
	name, _, _ := strings.Cut(rest, "/")
	if !isNormal || p.Name() != provider.WebPush || name != strings.TrimSuffix(strings.ToLower(name), ":443") || strings.ContainsAny(name, `"?#\`) {
		return routeOf(ns, p, token)
	}
	return route{hostKey{provider: provider.WebPush, name: name}, token}
}

// draft is a job that is not in the schedule yet.
type draft struct {
	job   job
	route route
}

//go:build linux

package bench

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/madang-chat/madang/internal/clock"
)

const (
	readBytes = 256 << 10 // most bytes of one read
	eventsMax = 1024
	longWait  = 100 * time.Millisecond // time between checks of ctx when nothing arrives

	// yieldEvery is the time after which poll yields. After 10 ms without a yield the runtime takes the processor from
	// the goroutine, and then checks it every 20 µs. That costs a quarter of the generator's CPU time.
	yieldEvery = 4 * time.Millisecond
	alarmSlack = 20 * time.Microsecond // by how much the timer may be late before poll sets it again
)

// base is the start of the clock for the times in stamps.
var base = clock.Now()

// loop drives connections. The goroutine that calls poll reads, writes and calls the events. Connections over TLS and
// WebSocket have their own goroutines, which lock mu like poll. So mu guards all data that connections use.
type loop struct {
	mu       sync.Mutex
	epfd     int
	timer    int   // a timerfd, because epoll_wait cannot wait for less than a millisecond
	alarm    int64 // time to which timer is set; only poll uses it
	yielded  int64 // time of the last yield; only poll uses it
	event    int   // an eventfd with which streams wake poll
	events   []unix.EpollEvent
	conns    map[int32]*conn
	buf      []byte
	acks     []byte
	received publication    // the current PUBLISH; a local variable would be allocated for each packet
	reads    uint64         // reads that returned bytes
	timed    bool           // the scenario acts only at fixed times, so streams do not wake poll
	now      int64          // time at which the current events were read, in ns after base
	streams  sync.WaitGroup // goroutines of streams
}

func newLoop() (*loop, error) {
	l := &loop{
		epfd: -1, timer: -1, event: -1,
		events: make([]unix.EpollEvent, eventsMax), conns: map[int32]*conn{}, buf: make([]byte, readBytes),
	}
	var err error
	if l.epfd, err = unix.EpollCreate1(unix.EPOLL_CLOEXEC); err == nil {
		l.timer, err = unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	}
	if err == nil {
		l.event, err = unix.Eventfd(0, unix.EFD_NONBLOCK|unix.EFD_CLOEXEC)
	}
	for _, fd := range []int{l.timer, l.event} {
		if err == nil {
			err = unix.EpollCtl(l.epfd, unix.EPOLL_CTL_ADD, fd, &unix.EpollEvent{Events: unix.EPOLLIN, Fd: int32(fd)})
		}
	}
	if err != nil {
		l.close()
		return nil, fmt.Errorf("prepare to wait for sockets: %w", advise(err))
	}
	l.tick()
	return l, nil
}

// close closes the connections over plain TCP, without a DISCONNECT. It then waits for the goroutines of streams,
// which use the descriptors. All streams must be closed.
func (l *loop) close() {
	l.locked(func() {
		for _, c := range l.conns {
			c.close()
		}
	})
	l.streams.Wait()
	for _, fd := range []int{l.epfd, l.timer, l.event} {
		if fd >= 0 {
			_ = unix.Close(fd)
		}
	}
}

// clock returns the current time, in ns after base.
func (l *loop) clock() int64 { return int64(clock.Since(base)) }

// tick sets now to the current time and returns it. The caller holds mu.
func (l *loop) tick() int64 {
	l.now = l.clock()
	return l.now
}

// locked calls f and holds mu meanwhile.
func (l *loop) locked(f func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f()
}

// poll waits for events, but no longer than wait, and handles them.
func (l *loop) poll(wait time.Duration) error {
	timeout := -1
	now := l.clock()
	if now-l.yielded > int64(yieldEvery) {
		l.yielded = now
		runtime.Gosched()
	}
	if wait <= 0 {
		timeout = 0
	} else if due := now + int64(wait); l.alarm <= now || l.alarm > due+int64(alarmSlack) { // an earlier alarm will do
		l.alarm = due
		spec := unix.ItimerSpec{Value: unix.NsecToTimespec(int64(wait))}
		if err := unix.TimerfdSettime(l.timer, 0, &spec, nil); err != nil {
			return os.NewSyscallError("timerfd_settime", err)
		}
	}
	n, err := unix.EpollWait(l.epfd, l.events, timeout)
	if err != nil && !errors.Is(err, unix.EINTR) {
		return os.NewSyscallError("epoll_wait", err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.tick()
	for i := range max(n, 0) {
		e := &l.events[i]
		if e.Fd == int32(l.timer) || e.Fd == int32(l.event) {
			if e.Fd == int32(l.timer) {
				l.alarm = 0
			}
			var b [8]byte
			_, _ = unix.Read(int(e.Fd), b[:]) // clears the event
			continue
		}
		if c := l.conns[e.Fd]; c != nil {
			c.ready(e.Events)
		}
	}
	return nil
}

// wake makes a waiting poll return.
func (l *loop) wake() {
	one := [8]byte{1}
	_, _ = unix.Write(l.event, one[:]) // an error means that the event is already set
}

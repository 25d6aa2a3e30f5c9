//go:build !portable

package transport

import (
	"fmt"
	"os"
	"runtime"
	"sync"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/madang-chat/madang/internal/turns"
)

const (
	// pollerEvents is how many events one system call returns.
	pollerEvents = 256
	// interest contains the events that a descriptor is registered for. It never changes, so one system call per
	// connection is enough. With EPOLLET, an event means that something arrived since the last one. EPOLLRDHUP
	// reports the end of the stream even while bytes before it are unread.
	interest = unix.EPOLLIN | unix.EPOLLOUT | unix.EPOLLRDHUP | unix.EPOLLET
)

// Readers of parked connections take turns. When thousands of apps open at once, their readers would each hold a stack
// and a buffer while they wait for the broker.
const (
	readersAtOnce  = 128
	readerPatience = 100 * time.Millisecond
)

// pollers are the pollers of a listener or handler, one for two processors. They start with the first sockets.
type pollers struct {
	traffic func() uint64 // see ListenerConfig.Traffic

	mu  sync.Mutex
	all []*poller
}

// watch passes an accepted socket to a poller. It owns fd from now on, and closes it on an error.
func (s *pollers) watch(fd int) (*descriptor, error) {
	p, err := s.pollerFor(fd)
	d := &descriptor{fd: fd, poll: p, ready: true}
	if err == nil {
		err = p.add(d)
	}
	if err != nil {
		_ = unix.Close(fd)
		return nil, err
	}
	return d, nil
}

func (s *pollers) pollerFor(fd int) (*poller, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.all) < max(runtime.GOMAXPROCS(0)/2, 1) {
		p, err := newPoller(s.traffic)
		if err != nil {
			return nil, err
		}
		s.all = append(s.all, p)
	}
	return s.all[fd%len(s.all)], nil
}

// close ends the pollers. All their descriptors must be closed.
func (s *pollers) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range s.all {
		p.close()
	}
	s.all = nil
}

// poller watches the descriptors of a listener and reads from parked connections. One goroutine runs it.
//
// The runtime's poller watches the epoll descriptor. So waiting blocks no thread, and all events of one wake-up are
// handled as a batch.
type poller struct {
	file       *os.File // of the epoll
	raw        syscall.RawConn
	done       chan struct{} // closed when the goroutine has ended
	subscribes *turns.Queue  // starts the readers of parked connections that have sent a SUBSCRIBE
	ends       spawnQueue    // closes parked connections whose clients have left

	mu   sync.Mutex
	fds  map[int32]*descriptor
	buf  []byte // read buffer for parked connections; used by the goroutine of run
	nbuf [pollerEvents]unix.EpollEvent
}

// newPoller starts a poller. traffic may be nil.
func newPoller(traffic func() uint64) (*poller, error) {
	fd, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("create a poller: %w", os.NewSyscallError("epoll_create1", err))
	}
	if err := unix.SetNonblock(fd, true); err != nil { // package os polls only non-blocking descriptors
		_ = unix.Close(fd)
		return nil, fmt.Errorf("create a poller: %w", err)
	}
	p := &poller{
		file: os.NewFile(uintptr(fd), "epoll"), done: make(chan struct{}), fds: map[int32]*descriptor{},
		buf: make([]byte, storeSize), ends: spawnQueue{yielder: yielder{traffic: traffic}}, subscribes: turns.New(readersAtOnce, readerPatience),
	}
	if p.raw, err = p.file.SyscallConn(); err != nil {
		_ = p.file.Close()
		return nil, fmt.Errorf("create a poller: %w", err)
	}
	go p.run()
	return p, nil
}

// add starts to watch d. The first event comes at once, because the socket is writable.
func (p *poller) add(d *descriptor) error {
	p.mu.Lock()
	p.fds[int32(d.fd)] = d
	p.mu.Unlock()
	var errno error
	err := p.raw.Control(func(ep uintptr) {
		errno = unix.EpollCtl(int(ep), unix.EPOLL_CTL_ADD, d.fd, &unix.EpollEvent{Events: interest, Fd: int32(d.fd)})
	})
	if err == nil {
		err = errno
	}
	if err != nil {
		p.remove(d)
		return os.NewSyscallError("epoll_ctl", err)
	}
	return nil
}

// remove forgets d, which is about to be closed. Closing it removes it from the epoll.
func (p *poller) remove(d *descriptor) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.fds[int32(d.fd)] == d {
		delete(p.fds, int32(d.fd))
	}
}

// lookup returns the descriptor with a number. The number may have been reused since the event. That is harmless: an
// event only causes an attempt to read or write.
func (p *poller) lookup(fd int32) *descriptor {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.fds[fd]
}

func (p *poller) run() {
	defer close(p.done)
	n := 0
	wait := func(ep uintptr) bool {
		n = pollNow(ep, &p.nbuf)
		return n != 0
	}
	for {
		if err := p.raw.Read(wait); err != nil || n < 0 {
			return // closed
		}
		for _, e := range p.nbuf[:n] {
			if d := p.lookup(e.Fd); d != nil {
				d.event(e.Events)
			}
		}
	}
}

// pollNow fetches the pending events without waiting. It returns their number, or -1 when the epoll is closed.
func pollNow(ep uintptr, events *[pollerEvents]unix.EpollEvent) int {
	for {
		n, _, errno := unix.RawSyscall6(unix.SYS_EPOLL_PWAIT, ep, uintptr(unsafe.Pointer(events)), pollerEvents, 0, 0, 0)
		switch errno {
		case 0:
			return int(n)
		case unix.EINTR:
		default:
			return -1
		}
	}
}

// close ends the goroutine. All descriptors must have been removed.
func (p *poller) close() {
	_ = p.file.Close()
	<-p.done
}

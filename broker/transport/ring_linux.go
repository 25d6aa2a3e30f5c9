//go:build !portable

package transport

import (
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The kernel's interface to io_uring, as far as sends need it. See include/uapi/linux/io_uring.h.
const (
	ringOffSubmissions = 0          // IORING_OFF_SQ_RING; with IORING_FEAT_SINGLE_MMAP it maps both rings
	ringOffEntries     = 0x10000000 // IORING_OFF_SQES
	ringGetEvents      = 1          // IORING_ENTER_GETEVENTS
	ringSingleMapping  = 1 << 0     // IORING_FEAT_SINGLE_MMAP
	ringSkipsSuccess   = 1 << 11    // IORING_FEAT_CQE_SKIP, since Linux 5.17: older kernels are not used
	ringOpSend         = 26         // IORING_OP_SEND
)

// ringParams is struct io_uring_params.
type ringParams struct {
	submissions, completions uint32
	flags                    uint32
	threadCPU, threadIdle    uint32
	features                 uint32
	queue                    uint32
	_                        [3]uint32
	sub                      struct {
		head, tail, mask, entries, flags, dropped, array, _ uint32
		_                                                   uint64
	}
	com struct {
		head, tail, mask, entries, overflow, entriesAt, flags, _ uint32
		_                                                        uint64
	}
}

// ringEntry is struct io_uring_sqe.
type ringEntry struct {
	op, flags uint8
	priority  uint16
	fd        int32
	offset    uint64
	addr      uint64
	length    uint32
	msgFlags  uint32
	user      uint64
	_         [3]uint64
}

// ringResult is struct io_uring_cqe.
type ringResult struct {
	user  uint64
	res   int32
	flags uint32
}

// ring executes many sends with one system call. It must be used by one goroutine at a time, on any thread.
//
// All sends are complete when the call returns. A send that would have to wait ends with EAGAIN (MSG_DONTWAIT), so no
// send stays in progress.
type ring struct {
	fd      int
	queues  []byte // mapped: heads, tails, order of entries, results
	mapped  []byte // mapped: entries
	entries []ringEntry
	results []ringResult

	subTail, comHead, comTail *uint32
	mask, comMask             uint32
	next                      uint32 // tail including entries that are not submitted yet
	op                        uint8  // operation of new entries
}

// newRing returns a ring with size entries; size is a power of two. It fails where the kernel has no io_uring, is
// older than Linux 5.17, or denies it to the process, as containers often do. The descriptor of the ring is
// close-on-exec.
func newRing(size int) (*ring, error) {
	var p ringParams
	fd, _, errno := unix.Syscall(unix.SYS_IO_URING_SETUP, uintptr(size), uintptr(unsafe.Pointer(&p)), 0)
	if errno != 0 {
		return nil, os.NewSyscallError("io_uring_setup", errno)
	}
	r := &ring{fd: int(fd), op: ringOpSend}
	if need := uint32(ringSingleMapping | ringSkipsSuccess); p.features&need != need {
		_ = unix.Close(r.fd)
		return nil, errors.New("io_uring needs Linux 5.17 or later")
	}
	if err := r.mapAll(&p); err != nil {
		_ = r.close()
		return nil, fmt.Errorf("map io_uring: %w", err)
	}
	return r, nil
}

func (r *ring) mapAll(p *ringParams) (err error) {
	size := max(p.sub.array+p.submissions*4, p.com.entriesAt+p.completions*uint32(unsafe.Sizeof(ringResult{})))
	const access, kind = unix.PROT_READ | unix.PROT_WRITE, unix.MAP_SHARED | unix.MAP_POPULATE
	if r.queues, err = unix.Mmap(r.fd, ringOffSubmissions, int(size), access, kind); err != nil {
		return err
	}
	if r.mapped, err = unix.Mmap(r.fd, ringOffEntries, int(p.submissions)*int(unsafe.Sizeof(ringEntry{})), access, kind); err != nil {
		return err
	}
	at := func(offset uint32) *uint32 { return (*uint32)(unsafe.Pointer(&r.queues[offset])) }
	r.subTail, r.mask = at(p.sub.tail), *at(p.sub.mask)
	r.comHead, r.comTail, r.comMask = at(p.com.head), at(p.com.tail), *at(p.com.mask)
	r.entries = unsafe.Slice((*ringEntry)(unsafe.Pointer(&r.mapped[0])), p.submissions)
	r.results = unsafe.Slice((*ringResult)(unsafe.Pointer(&r.queues[p.com.entriesAt])), p.completions)
	order := unsafe.Slice(at(p.sub.array), p.submissions)
	for i := range order { // position i always refers to entry i
		order[i] = uint32(i)
	}
	r.next = *r.subTail
	return nil
}

// add queues a send of b to the descriptor fd. Until submit returns, the caller must keep b alive and unchanged. b
// must be on the heap, because stacks move. No more sends may be queued than the ring has entries.
func (r *ring) add(fd uintptr, b []byte, user uint64) {
	e := &r.entries[r.next&r.mask]
	*e = ringEntry{
		op: r.op, fd: int32(fd), addr: uint64(uintptr(unsafe.Pointer(unsafe.SliceData(b)))), length: uint32(len(b)),
		msgFlags: sendFlags, user: user,
	}
	r.next++
}

// submit executes the queued sends and calls each with every result, in any order: the number of bytes that the
// socket took, or an error. left is how many of the last queued sends the kernel did not process, and errno is the
// reason. The caller sends those itself.
func (r *ring) submit(each func(user uint64, n int, errno syscall.Errno)) (left int, errno syscall.Errno) {
	queued := r.next - *r.subTail
	atomic.StoreUint32(r.subTail, r.next)
	for sent, done := uint32(0), uint32(0); done < queued; {
		n, _, e := unix.RawSyscall6(unix.SYS_IO_URING_ENTER, uintptr(r.fd), uintptr(queued-sent), uintptr(queued-done), ringGetEvents, 0, 0)
		switch {
		case e == 0:
			sent += uint32(n)
		case e != unix.EINTR:
			// The kernel took none of the remaining sends. Remove them, and wait for the others.
			left, errno = left+int(queued-sent), e
			r.next -= queued - sent
			queued = sent
			atomic.StoreUint32(r.subTail, r.next)
		}
		done += r.reap(each)
	}
	return left, errno
}

// probeByte is what probe sends.
var probeByte = []byte{1}

// probe sends a byte through a socket pair: a sandbox may allow a ring but refuse its operations.
func (r *ring) probe() error {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return os.NewSyscallError("socketpair", err)
	}
	defer func() { _, _ = unix.Close(pair[0]), unix.Close(pair[1]) }()
	err = errors.New("io_uring made no progress")
	r.add(uintptr(pair[0]), probeByte, 0)
	if _, errno := r.submit(func(_ uint64, n int, errno syscall.Errno) {
		if err = nil; n != 1 {
			err = os.NewSyscallError("send by io_uring", errno)
		}
	}); errno != 0 {
		err = os.NewSyscallError("io_uring_enter", errno)
	}
	return err
}

func (r *ring) reap(each func(user uint64, n int, errno syscall.Errno)) (n uint32) {
	head, tail := *r.comHead, atomic.LoadUint32(r.comTail)
	for ; head != tail; head++ {
		result := r.results[head&r.comMask]
		if result.res < 0 {
			each(result.user, 0, syscall.Errno(-result.res))
		} else {
			each(result.user, int(result.res), 0)
		}
		n++
	}
	atomic.StoreUint32(r.comHead, head)
	return n
}

func (r *ring) close() error {
	var errs []error
	for _, m := range [][]byte{r.queues, r.mapped} {
		if m != nil {
			errs = append(errs, unix.Munmap(m))
		}
	}
	return errors.Join(append(errs, unix.Close(r.fd))...)
}

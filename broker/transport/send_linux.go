//go:build !portable

package transport

import (
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// maxVectors is how many chunks one system call takes.
const maxVectors = 64

// sendFlags make a send return at once, and report a broken connection without a signal.
const sendFlags = unix.MSG_DONTWAIT | unix.MSG_NOSIGNAL

// sendTwo sends header and b without waiting, and returns how many bytes the socket took.
func (c *Conn) sendTwo(header, b []byte) (int, syscall.Errno) {
	if c.fd == noDescriptor {
		return c.tcp.(anyStream).sendTwo(header, b)
	}
	return sendTwo(c.fd, header, b)
}

// sendWire is sendQueue for wire.
func (c *Conn) sendWire(fd uintptr) (n, asked int, errno syscall.Errno) {
	if fd == noDescriptor {
		return c.tcp.(anyStream).sendQueue(&c.wire)
	}
	return sendQueue(fd, &c.wire)
}

// sendQueue sends the front of q with one system call. It returns how many bytes the socket took, and how many it was
// offered. It does not wait: for a full socket it returns EAGAIN.
func sendQueue(fd uintptr, q *queue) (n, asked int, errno syscall.Errno) {
	if c := q.head; c.next == nil {
		n, errno = send(fd, c.b)
		return n, len(c.b), errno
	}
	var iov [maxVectors]unix.Iovec
	k := 0
	for c := q.head; c != nil && k < len(iov); c = c.next {
		iov[k].Base = unsafe.SliceData(c.b)
		iov[k].SetLen(len(c.b))
		asked += len(c.b)
		k++
	}
	n, errno = sendVectors(fd, iov[:k])
	return n, asked, errno
}

// sendTwo sends two pieces of memory and returns how many bytes the socket took. header may be empty.
func sendTwo(fd uintptr, header, b []byte) (n int, errno syscall.Errno) {
	if len(header) == 0 {
		return send(fd, b)
	}
	iov := [2]unix.Iovec{{Base: unsafe.SliceData(header)}, {Base: unsafe.SliceData(b)}}
	iov[0].SetLen(len(header))
	iov[1].SetLen(len(b))
	return sendVectors(fd, iov[:])
}

// send calls sendto, which avoids the file layer that write passes through. It is a raw system call, because it
// cannot block. An ordinary one would inform the scheduler, whose monitor could take the processor away from the
// worker.
func send(fd uintptr, b []byte) (int, syscall.Errno) {
	for {
		n, _, errno := unix.RawSyscall6(unix.SYS_SENDTO, fd, uintptr(unsafe.Pointer(unsafe.SliceData(b))),
			uintptr(len(b)), sendFlags, 0, 0)
		if errno == unix.EINTR {
			continue
		}
		if errno != 0 {
			return 0, errno
		}
		return int(n), 0
	}
}

// sendVectors is send for several pieces of memory.
func sendVectors(fd uintptr, iov []unix.Iovec) (int, syscall.Errno) {
	msg := unix.Msghdr{Iov: unsafe.SliceData(iov)}
	msg.SetIovlen(len(iov))
	for {
		n, _, errno := unix.RawSyscall(unix.SYS_SENDMSG, fd, uintptr(unsafe.Pointer(&msg)), sendFlags)
		if errno == unix.EINTR {
			continue
		}
		if errno != 0 {
			return 0, errno
		}
		return int(n), 0
	}
}

// recv reads the available bytes into p without waiting. If no bytes are available, it returns EAGAIN.
func recv(fd uintptr, p []byte, flags uintptr) (int, syscall.Errno) {
	for {
		n, _, errno := unix.RawSyscall6(unix.SYS_RECVFROM, fd, uintptr(unsafe.Pointer(unsafe.SliceData(p))),
			uintptr(len(p)), unix.MSG_DONTWAIT|flags, 0, 0)
		if errno == unix.EINTR {
			continue
		}
		if errno != 0 {
			return 0, errno
		}
		return int(n), 0
	}
}

// sendWait waits until the socket takes at least one byte of wire. The caller owns wire.
func (c *Conn) sendWait() error {
	if c.fd == noDescriptor {
		return c.writeAny()
	}
	c.waiting, c.sendErr = true, 0
	if err := c.desc.writeWhen(c.sendFn); err != nil {
		return err
	}
	if c.sendErr != 0 {
		return c.sendError(c.sendErr)
	}
	return nil
}

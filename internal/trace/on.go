//go:build trace

package trace

import (
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"unsafe"

	"github.com/madang-chat/madang/internal/clock"
)

// FileVariable is the environment variable with the file of a node's Times.
const FileVariable = "MADANG_TRACE"

// Times has the Unix time in nanoseconds of each step, or 0. The node and the measuring program share it as mapped
// memory, so a step costs no system call.
type Times [Steps]atomic.Int64

// Open maps the Times in a file, which it creates if necessary.
func Open(name string) (*Times, error) {
	const size = unsafe.Sizeof(Times{})
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if err := f.Truncate(int64(size)); err != nil {
		return nil, err
	}
	b, err := syscall.Mmap(int(f.Fd()), 0, int(size), syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
	if err != nil {
		return nil, err
	}
	return (*Times)(unsafe.Pointer(&b[0])), nil
}

// Reset prepares for the next message.
func (t *Times) Reset() {
	for s := range t {
		t[s].Store(0)
	}
}

var own = sync.OnceValue(func() *Times {
	t, err := Open(os.Getenv(FileVariable))
	if err != nil {
		panic(fmt.Errorf("%s must name a file: %w", FileVariable, err))
	}
	return t
})

// Mark records the first time that a step is passed after Reset.
func Mark(s Step) { own()[s].CompareAndSwap(0, clock.Now().UnixNano()) }

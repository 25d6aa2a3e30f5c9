package broker

import (
	"testing"
	"unsafe"
)

// TestClientFitsItsAllocation checks the size that the comment of client names. The allocator adds a header of 8 bytes.
func TestClientFitsItsAllocation(t *testing.T) {
	if size := unsafe.Sizeof(client{}); size > 1280-8 {
		t.Errorf("a client has %d bytes", size)
	}
}

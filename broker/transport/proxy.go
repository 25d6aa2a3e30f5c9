package transport

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net/netip"
	"strconv"
	"strings"
)

// proxySignature starts every PROXY protocol v2 header. MQTT, TLS and HTTP cannot start with it.
var proxySignature = []byte("\r\n\r\n\x00\r\nQUIT\n")

// proxyV1 starts the text header of version 1.
var proxyV1 = []byte("PROXY ")

const (
	proxyLeast   = 15   // bytes of the shortest header, "PROXY UNKNOWN\r\n"
	maxProxyText = 107  // bytes of the longest header of version 1
	proxyFixed   = 16   // bytes of version 2 before the addresses
	maxProxyBody = 4096 // addresses and TLVs; load balancers send far less
	tlvCRC32C    = 0x03
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// readProxyHeader reads a PROXY protocol header from r, and no byte after it, and returns the client's address. ok
// is false when the header has no address, as in the health checks of a load balancer; the peer's address then
// applies. All errors except those of r wrap ErrProxyHeader.
//
//	 0  signature, 12 bytes
//	12  version (2), command (0 LOCAL, 1 PROXY)
//	13  family (0 unspec, 1 IPv4, 2 IPv6, 3 unix), protocol (0 unspec, 1 stream, 2 datagram)
//	14  length of what follows
//	16  source, destination, source port, destination port, TLVs
//
// This is version 2. Version 1 is a line of text, see parseProxyText.
func readProxyHeader(r io.Reader) (addr netip.AddrPort, ok bool, err error) {
	head := make([]byte, proxyLeast, proxyFixed+64)
	for have := 0; have < len(head); {
		n, err := r.Read(head[have:])
		have += n
		if k := min(have, len(proxySignature)); !bytes.Equal(head[:k], proxySignature[:k]) {
			if !bytes.HasPrefix(head, proxyV1[:min(have, len(proxyV1))]) {
				return netip.AddrPort{}, false, fmt.Errorf("%w: the connection starts without a header; "+
					"enable the PROXY protocol in the proxy, or set proxy_protocol to false for this listener", ErrProxyHeader)
			}
		}
		if have == 0 && errors.Is(err, io.EOF) {
			return netip.AddrPort{}, false, fmt.Errorf("%w: %w", shortHeader(err), errNoBytes)
		}
		if err != nil && have < len(head) {
			return netip.AddrPort{}, false, shortHeader(err)
		}
	}
	if bytes.HasPrefix(head, proxyV1) {
		return readProxyText(r, head)
	}
	head = head[:proxyFixed]
	if _, err := io.ReadFull(r, head[proxyLeast:]); err != nil {
		return netip.AddrPort{}, false, shortHeader(err)
	}
	length := int(binary.BigEndian.Uint16(head[14:]))
	if length > maxProxyBody {
		return netip.AddrPort{}, false, fmt.Errorf("%w: it has %d bytes; the limit is %d", ErrProxyHeader, length, maxProxyBody)
	}
	all := append(head, make([]byte, length)...)
	if _, err := io.ReadFull(r, all[proxyFixed:]); err != nil {
		return netip.AddrPort{}, false, shortHeader(err)
	}
	return parseProxyHeader(all)
}

// readProxyText reads the rest of a header of version 1. Only the end of the line ends it, so it reads single bytes.
func readProxyText(r io.Reader, line []byte) (addr netip.AddrPort, ok bool, err error) {
	for line[len(line)-1] != '\n' {
		if len(line) == maxProxyText {
			return netip.AddrPort{}, false, fmt.Errorf("%w: a version 1 header must have at most %d bytes", ErrProxyHeader, maxProxyText)
		}
		line = append(line, 0)
		if _, err := io.ReadFull(r, line[len(line)-1:]); err != nil {
			return netip.AddrPort{}, false, shortHeader(err)
		}
	}
	return parseProxyText(string(line))
}

// parseProxyText parses a header of version 1: "PROXY", TCP4 or TCP6, source, destination, source port and destination
// port, with a space between them. With UNKNOWN the rest must be ignored.
func parseProxyText(line string) (addr netip.AddrPort, ok bool, err error) {
	text, whole := strings.CutSuffix(line, "\r\n")
	parts := strings.Split(text, " ")
	if whole && parts[1] == "UNKNOWN" {
		return netip.AddrPort{}, false, nil
	}
	if !whole || len(parts) != 6 || parts[1] != "TCP4" && parts[1] != "TCP6" {
		return netip.AddrPort{}, false, fmt.Errorf("%w: %q is not a valid version 1 header", ErrProxyHeader, line)
	}
	ip, err := netip.ParseAddr(parts[2])
	if err != nil || ip.Zone() != "" || ip.Is4() != (parts[1] == "TCP4") {
		return netip.AddrPort{}, false, fmt.Errorf("%w: %q is not a %s address", ErrProxyHeader, parts[2], parts[1])
	}
	port, err := strconv.ParseUint(parts[4], 10, 16)
	if err != nil {
		return netip.AddrPort{}, false, fmt.Errorf("%w: %q is not a port", ErrProxyHeader, parts[4])
	}
	return netip.AddrPortFrom(ip.Unmap(), uint16(port)), true, nil
}

func shortHeader(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("%w: it is truncated", ErrProxyHeader)
	}
	return fmt.Errorf("read PROXY header: %w", err)
}

// parseProxyHeader parses a header whose signature and length have been checked.
func parseProxyHeader(b []byte) (addr netip.AddrPort, ok bool, err error) {
	bad := func(format string, args ...any) (netip.AddrPort, bool, error) {
		return netip.AddrPort{}, false, fmt.Errorf("%w: %s", ErrProxyHeader, fmt.Sprintf(format, args...))
	}
	if v := b[12] >> 4; v != 2 {
		return bad("unsupported version %d", v)
	}
	command, family, protocol := b[12]&0x0f, b[13]>>4, b[13]&0x0f
	if command > 1 {
		return bad("unknown command %d", command)
	}
	size := [...]int{0, 12, 36, 216}
	if int(family) >= len(size) || protocol > 2 {
		return bad("unknown address family %d or protocol %d", family, protocol)
	}
	if command == 0 { // LOCAL: the rest must be ignored
		return netip.AddrPort{}, false, nil
	}
	body := b[proxyFixed:]
	if len(body) < size[family] {
		return bad("%d bytes are too few for address family %d", len(body), family)
	}
	if err := checkTLVs(b, proxyFixed+size[family]); err != nil {
		return netip.AddrPort{}, false, err
	}
	if family == 0 || protocol == 0 || family == 3 {
		return netip.AddrPort{}, false, nil
	}
	if protocol == 2 {
		return bad("it describes a datagram connection; only streams are supported")
	}
	if family == 1 {
		ip := netip.AddrFrom4([4]byte(body[:4]))
		return netip.AddrPortFrom(ip, binary.BigEndian.Uint16(body[8:])), true, nil
	}
	ip := netip.AddrFrom16([16]byte(body[:16])).Unmap()
	return netip.AddrPortFrom(ip, binary.BigEndian.Uint16(body[32:])), true, nil
}

// checkTLVs walks through the extensions from offset at and verifies the checksum, if there is one.
func checkTLVs(b []byte, at int) error {
	for rest := b[at:]; len(rest) > 0; {
		if len(rest) < 3 {
			return fmt.Errorf("%w: an extension is truncated", ErrProxyHeader)
		}
		kind, length := rest[0], int(binary.BigEndian.Uint16(rest[1:]))
		if len(rest) < 3+length {
			return fmt.Errorf("%w: extension %#x is truncated", ErrProxyHeader, kind)
		}
		if value := rest[3 : 3+length]; kind == tlvCRC32C {
			if length != 4 {
				return fmt.Errorf("%w: the checksum must have 4 bytes, not %d", ErrProxyHeader, length)
			}
			want := binary.BigEndian.Uint32(value)
			clear(value) // the checksum is computed with zeros in its own field
			got := crc32.Checksum(b, castagnoli)
			binary.BigEndian.PutUint32(value, want)
			if got != want {
				return fmt.Errorf("%w: wrong checksum", ErrProxyHeader)
			}
		}
		rest = rest[3+length:]
	}
	return nil
}

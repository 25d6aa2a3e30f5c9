package mqtt

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestConnectInPieces sends a hundred incomplete CONNECTs to a node that handles one CONNECT at a time. They must not
// delay other clients, and are closed after limits.connect_timeout. A CONNECT that arrives byte by byte, with a packet
// behind it, is accepted.
func TestConnectInPieces(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Set: []string{"limits.connecting=1"}})
		whole := func(version byte, id string) []byte {
			b, err := mqtttest.Encode(mqtttest.ConnectPacket(mqtttest.Options{
				Flavour: mqtttest.Flavour{Version: version}, User: "pieces", ClientID: id,
			}))
			if err != nil {
				t.Fatal(err)
			}
			return b
		}
		open := func() net.Conn { return chat.OpenConn(t, n, mqtttest.Flavour{}) }
		write := func(conn net.Conn, b []byte) {
			if _, err := conn.Write(b); err != nil {
				t.Fatal(err)
			}
		}
		began := clock.Now()
		var halves []net.Conn
		for i := range 100 {
			b := whole(mqtttest.V311, string(rune('a'+i%26)))
			conn := open()
			write(conn, b[:1+i%(len(b)-1)])
			halves = append(halves, conn)
		}
		for _, as := range mqtttest.Flavours {
			chat.ExpectService(t, n, as)
		}
		for _, version := range []byte{mqtttest.V311, mqtttest.V5} {
			conn := open()
			b := append(whole(version, "late"), 0xc0, 0x00) // and a PINGREQ
			for i := range b {
				write(conn, b[i:i+1])
			}
			answer := make([]byte, 2)
			expect(t, conn, answer)
			if answer[0] != packets.Connack<<4 {
				t.Fatalf("answered with %x", answer)
			}
			expect(t, conn, make([]byte, answer[1]))
			if expect(t, conn, answer); !bytes.Equal(answer, []byte{0xd0, 0x00}) {
				t.Errorf("the PINGREQ behind it was answered with %x", answer)
			}
		}
		sim.ExpectTime(t, "the others are served", began, 0, 0)
		for _, conn := range halves {
			chat.AwaitClosed(t, conn)
			sim.ExpectTime(t, "an incomplete CONNECT ends", began, 10*time.Second, 10*time.Second+lookEvery)
		}
	})
}

// expect reads len(b) bytes into b.
func expect(t *testing.T, conn net.Conn, b []byte) {
	t.Helper()
	if _, err := io.ReadFull(conn, b); err != nil {
		t.Fatal(err)
	}
}

func TestDelayedRefusalsHoldNoTurn(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "users")
		hash, err := auth.HashPassword([]byte("x"))
		if err := errors.Join(err, os.WriteFile(file, []byte("bob:"+hash+"\n"), 0o600)); err != nil {
			t.Fatal(err)
		}
		n := testcluster.Start(t, testcluster.Options{Prod: true, Set: []string{"limits.connecting=1", "auth.users_file=" + file}})
		began := clock.Now()
		var guesses sync.WaitGroup
		for i := range 9 {
			guesses.Go(func() {
				_, _ = mqtttest.TryDial(t, n.At(), mqtttest.Options{User: "eve", Password: fmt.Sprint("wrong", i), ClientID: "c"})
			})
			sim.Sleep(t, time.Millisecond)
		}
		mqtttest.Dial(t, n.At(), mqtttest.Options{User: "bob", Password: "x", ClientID: "c"})
		sim.ExpectTime(t, "another user connects", began, 0, 100*time.Millisecond)
		guesses.Wait()
		sim.ExpectTime(t, "the guesses are refused", began, time.Second, 1100*time.Millisecond)
	})
}

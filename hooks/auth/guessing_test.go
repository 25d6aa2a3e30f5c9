package auth

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestBackOff(t *testing.T) {
	path := cheapUsers(t, map[string]string{"alice": "right", "bob": "right"})
	synctest.Test(t, func(t *testing.T) {
		c := newChain(t, Config{UsersFile: path, BackOff: true})
		ctx := t.Context()
		guesses := 0
		try := func(user, password, addr string) error {
			if guesses++; password == "wrong" {
				password = fmt.Sprint("guess ", guesses)
			}
			cr := login(user, password)
			cr.Addr = netip.MustParseAddr(addr)
			_, err := c.Authenticate(ctx, cr)
			return err
		}
		for _, user := range []string{"alice", "nobody"} { // an unknown user is treated the same
			for range freeFailures - 1 {
				wantRefusal(t, try(user, "wrong", "192.0.2.1"), CodeUnauthenticated, "")
			}
			for _, pause := range []time.Duration{1, 2, 4, 8, 16, 32, 60, 60, 60} {
				wantRefusal(t, try(user, "wrong", "192.0.2.1"), CodeUnauthenticated, "")
				r := wantRefusal(t, try(user, "right", "192.0.2.1"), CodeRateLimited, "too many failed")
				if r.RetryAfter != pause*time.Second {
					t.Fatalf("pause of %v, want %v s", r.RetryAfter, int(pause))
				}
				time.Sleep(pause*time.Second - 1)
				if r := wantRefusal(t, try(user, "right", "192.0.2.1"), CodeRateLimited, ""); r.RetryAfter != 1 {
					t.Fatalf("a try during the pause changed it to %v", r.RetryAfter)
				}
				time.Sleep(time.Nanosecond)
			}
		}
		// Other users at this address, and this user at other addresses, are not affected.
		wantRefusal(t, try("alice", "wrong", "192.0.2.1"), CodeUnauthenticated, "")
		for _, err := range []error{try("bob", "right", "192.0.2.1"), try("alice", "right", "192.0.2.2")} {
			if err != nil {
				t.Error(err)
			}
		}
		// A cached password (from the login just now) does not bypass the pause.
		wantRefusal(t, try("alice", "right", "192.0.2.1"), CodeRateLimited, "")
		time.Sleep(time.Minute)
		if err := try("alice", "right", "192.0.2.1"); err != nil {
			t.Fatal(err)
		}
		// A successful login resets the count.
		for range freeFailures - 1 {
			wantRefusal(t, try("alice", "wrong", "192.0.2.1"), CodeUnauthenticated, "")
		}
		if err := try("alice", "right", "192.0.2.1"); err != nil {
			t.Fatal(err)
		}
		// So does a long time without a failure.
		for range freeFailures - 1 {
			wantRefusal(t, try("bob", "wrong", "192.0.2.1"), CodeUnauthenticated, "")
		}
		time.Sleep(forgetAfter)
		wantRefusal(t, try("bob", "wrong", "192.0.2.1"), CodeUnauthenticated, "")
		if err := try("bob", "right", "192.0.2.1"); err != nil {
			t.Fatal(err)
		}
		// IPv6 addresses count by their /64. An IPv4 address and its IPv6 form are the same.
		for i := range freeFailures {
			wantRefusal(t, try("bob", "wrong", fmt.Sprintf("2001:db8:0:1::%x", i+1)), CodeUnauthenticated, "")
			wantRefusal(t, try("bob", "wrong", []string{"192.0.2.9", "::ffff:192.0.2.9"}[i%2]), CodeUnauthenticated, "")
		}
		wantRefusal(t, try("bob", "right", "2001:db8:0:1:ffff::"), CodeRateLimited, "")
		wantRefusal(t, try("bob", "right", "192.0.2.9"), CodeRateLimited, "")
		if err := try("bob", "right", "2001:db8:0:2::1"); err != nil {
			t.Error(err)
		}
	})
}

// Devices with an old password share user and address with the others. Their repeats cost no hash and cause no pause.
func TestOldPasswordLocksNobodyOut(t *testing.T) {
	path := cheapUsers(t, map[string]string{"house": "right"})
	synctest.Test(t, func(t *testing.T) {
		c := newChain(t, Config{UsersFile: path, BackOff: true})
		hashes := 0
		c.hashed = func(cost) { hashes++ }
		try := func(password string) error {
			_, err := c.Authenticate(t.Context(), login("house", password))
			return err
		}
		for range 4000 {
			wantRefusal(t, try("before"), CodeUnauthenticated, "")
			wantRefusal(t, try("long before"), CodeUnauthenticated, "")
			time.Sleep(time.Second / 2)
		}
		if hashes > 6 {
			t.Errorf("two passwords cost %d hashes in 2,000 s", hashes)
		}
		if err := try("right"); err != nil {
			t.Fatal(err)
		}
		for i := range freeFailures { // repeats in between give a guesser no further try
			wantRefusal(t, try("before"), CodeUnauthenticated, "")
			wantRefusal(t, try(fmt.Sprint("guess ", i)), CodeUnauthenticated, "")
		}
		for _, password := range []string{"before", "right", "next guess"} {
			wantRefusal(t, try(password), CodeRateLimited, "too many failed")
		}
	})
}

func TestBackOffOff(t *testing.T) {
	c := newChain(t, Config{UsersFile: cheapUsers(t, map[string]string{"alice": "right"})})
	for range 50 {
		_, err := c.Authenticate(t.Context(), login("alice", "wrong"))
		wantRefusal(t, err, CodeUnauthenticated, "")
	}
	if _, err := c.Authenticate(t.Context(), login("alice", "right")); err != nil {
		t.Error(err)
	}
}

// TestBackOffHoldsInAQueue checks that guesses sent before the first answer do not bypass the pause.
func TestBackOffHoldsInAQueue(t *testing.T) {
	path := cheapUsers(t, map[string]string{"alice": "right"})
	synctest.Test(t, func(t *testing.T) {
		c := newChain(t, Config{UsersFile: path, BackOff: true, HashConcurrency: 2})
		takeTurn(t, c)
		takeTurn(t, c)
		const guesses = 100
		var wrong, limited int
		var mu sync.Mutex
		var wg sync.WaitGroup
		for i := range guesses {
			wg.Go(func() {
				_, err := c.Authenticate(t.Context(), login("alice", fmt.Sprint(i)))
				mu.Lock()
				defer mu.Unlock()
				switch AsRefusal(err).Code {
				case CodeUnauthenticated:
					wrong++
				case CodeRateLimited:
					limited++
				}
			})
		}
		synctest.Wait()
		c.gate.Release(netip.Addr{})
		c.gate.Release(netip.Addr{})
		wg.Wait()
		if wrong > freeFailures+1 || wrong+limited != guesses {
			t.Errorf("%d guesses heard, %d refused unheard", wrong, limited)
		}
	})
}

// TestGate checks that a login waits for its turn as long as its context allows, and at most gateWait.
func TestGate(t *testing.T) {
	path := cheapUsers(t, map[string]string{"alice": "right"})
	synctest.Test(t, func(t *testing.T) {
		c := newChain(t, Config{UsersFile: path, HashConcurrency: 1})
		takeTurn(t, c)
		for _, limit := range []time.Duration{time.Second, time.Hour} {
			ctx, cancel := context.WithTimeout(t.Context(), limit)
			start := time.Now()
			_, err := c.Authenticate(ctx, login("alice", "right"))
			cancel()
			if r := wantRefusal(t, err, CodeRateLimited, "too many logins"); r.RetryAfter <= 0 {
				t.Error("no RetryAfter")
			}
			if got, want := time.Since(start), min(limit, gateWait); got != want {
				t.Errorf("waited for %v, want %v", got, want)
			}
		}
		c.gate.Release(netip.Addr{})
		if _, err := c.Authenticate(t.Context(), login("alice", "right")); err != nil {
			t.Error(err)
		}
		takeTurn(t, c)
	})
}

func TestProven(t *testing.T) {
	path := cheapUsers(t, map[string]string{"alice": "right"})
	synctest.Test(t, func(t *testing.T) {
		c := newChain(t, Config{UsersFile: path, HashConcurrency: 1})
		ask := func(password string) error {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			_, err := c.Authenticate(ctx, login("alice", password))
			return err
		}
		if err := ask("right"); err != nil {
			t.Fatal(err)
		}
		takeTurn(t, c) // no further hash can run
		for range 100 {
			if err := ask("right"); err != nil {
				t.Fatalf("a remembered password is hashed again: %v", err)
			}
		}
		wantRefusal(t, ask("wrong"), CodeRateLimited, "too many logins")
		time.Sleep(c.cfg.CacheTTL)
		wantRefusal(t, ask("right"), CodeRateLimited, "too many logins")
		if n := c.proven.seen.Len(); n != 0 {
			t.Errorf("%d entries are left", n)
		}
	})
}

// TestProvenServesTheQueue checks that many devices of one user that connect at once cost one hash.
func TestProvenServesTheQueue(t *testing.T) {
	path := cheapUsers(t, map[string]string{"alice": "right"})
	c := newChain(t, Config{UsersFile: path, HashConcurrency: 1})
	var wg sync.WaitGroup
	for range 200 {
		wg.Go(func() {
			if _, err := c.Authenticate(t.Context(), login("alice", "right")); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	if n := c.proven.seen.Len(); n != 1 {
		t.Errorf("%d entries", n)
	}
}

// TestUnknownUserCostsTheSame checks the hash for unknown users. It has the cost of a hash in the file, and is always
// the same for the same name.
func TestUnknownUserCostsTheSame(t *testing.T) {
	f := NewUsersFile("u")
	if err := f.Set("new", []byte("x")); err != nil {
		t.Fatal(err)
	}
	path := writeFile(t, "u", string(f.Bytes())+"old:"+hashA+"\n")
	table, err := loadUsers(path, "chat", slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	seen := map[hashKind]int{}
	for i := range 200 {
		name := fmt.Sprintf("chat/nobody%d", i)
		h, known := table.lookup(name)
		if again, _ := table.lookup(name); known || again != h {
			t.Fatal("not the same hash again")
		}
		seen[h.kind]++
	}
	if len(seen) != 2 || seen[kindArgon2id] < 50 || seen[kindPBKDF2] < 50 {
		t.Errorf("kinds %v", seen)
	}
	empty, err := loadUsers(writeFile(t, "u", ""), "chat", slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	if h, _ := empty.lookup("chat/x"); h.cost != defaultCost {
		t.Errorf("with no users an unknown one costs %+v", h.cost)
	}
}

// takeTurn takes a turn to hash, which must be free.
func takeTurn(t *testing.T, c *Chain) {
	t.Helper()
	if c.gate.enter(t.Context(), netip.Addr{}) != nil {
		t.Error("a turn was not given back")
	}
}

package cdn

import (
	"fmt"
	"math"
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"
	"time"
)

// crowd plays viewers who see each share three seconds late.
type crowd struct {
	audience
	now      time.Time
	ids      []uint32 // ascending
	reported map[uint32]time.Time
	seen     [3]float64
	peak     int // reports of one second
}

func newCrowd() *crowd {
	return &crowd{audience: newAudience(), now: time.Unix(1e9, 0), reported: map[uint32]time.Time{}}
}

func addressOf(id uint32) netip.Addr {
	return netip.AddrFrom4([4]byte{byte(id >> 24), byte(id >> 16), byte(id >> 8), byte(id)})
}

func (c *crowd) resize(random *rand.Rand, viewers int) {
	random.Shuffle(len(c.ids), func(i, j int) { c.ids[i], c.ids[j] = c.ids[j], c.ids[i] })
	for len(c.ids) < viewers {
		id := random.Uint32()
		c.ids = append(c.ids, id)
		if id < allIDs/16 || viewers <= 10_000 { // The others never see a share that includes them.
			c.reported[id] = c.now.Add(time.Duration(float64(id)/allIDs*10e9) - 14*time.Second)
		}
	}
	c.ids = c.ids[:viewers]
	slices.Sort(c.ids)
}

func (c *crowd) watch(seconds int, eachSecond func()) {
	for range seconds {
		c.seen = [3]float64{c.seen[1], c.seen[2], c.share()}
		reports := 0
		for _, id := range c.ids {
			if float64(id) >= c.seen[0]*allIDs {
				break
			}
			if c.now.Sub(c.reported[id]) >= 14*time.Second {
				c.reported[id] = c.now
				c.add(id, addressOf(id), c.now)
				reports++
			}
		}
		eachSecond()
		c.peak, c.now = max(c.peak, reports), c.now.Add(time.Second)
		c.update(c.now)
	}
}

func (c *crowd) expectCount(t *testing.T, what string) {
	t.Helper()
	want, tolerance := float64(len(c.ids)), 0.15
	if len(c.ids) < sampleSize {
		tolerance = 0
	}
	if math.Abs(float64(c.count)-want) > tolerance*want {
		t.Errorf("%s: the count is %d, want %v", what, c.count, want)
	}
}

func TestCountFollowsTheAudience(t *testing.T) {
	for _, sizes := range [][]int{{1, 0, 3}, {300, 10_000, 5}, {10_000, 7000, 0}, {1_000_000, 100_000, 20}} {
		t.Run(fmt.Sprint(sizes), func(t *testing.T) {
			c, random := newCrowd(), rand.New(rand.NewPCG(1, 2))
			for i, viewers := range sizes {
				c.resize(random, viewers)
				seconds := 20
				if i > 0 && viewers < sizes[i-1] {
					seconds = 60 // The reports of those who have left must expire first.
				}
				c.watch(seconds, func() {})
				c.expectCount(t, fmt.Sprint("after ", seconds, " s"))
				c.watch(60, func() {})
				c.expectCount(t, "a minute later")
			}
			if c.peak > 5*sampleSize {
				t.Errorf("the node has got %d reports in a second", c.peak)
			}
		})
	}
}

func TestOneAddressCannotInflateTheCount(t *testing.T) {
	for _, viewers := range []int{0, 50, 10_000} {
		c, random := newCrowd(), rand.New(rand.NewPCG(3, 4))
		c.resize(random, viewers)
		highest := uint64(0)
		c.watch(120, func() {
			for range 1000 {
				c.add(random.Uint32N(10_000), netip.MustParseAddr("192.0.2.1"), c.now)
			}
			highest = max(highest, c.count)
		})
		if most := uint64(viewers*115/100 + perOrigin); highest > most {
			t.Errorf("%d viewers have counted as %d", viewers, highest)
		}
	}
}

// Handshakes take most of the time, and the classical key exchange is cheaper.
//go:debug tlsmlkem=0

package faultsearch

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
)

// wholeEvery divides the seeds that run whole nodes. The others run only package cluster, which costs far less.
const wholeEvery = 10

var (
	firstSeed = flag.Uint64("search.seed", 0, "the first seed")
	seeds     = flag.Uint64("search.seeds", 1, "the number of seeds")
	stride    = flag.Uint64("search.stride", 1, "the distance between seeds")
	duration  = flag.Duration("search.duration", 0, "try new seeds for this time, or until one fails")
)

func TestSearch(t *testing.T) {
	try := func(seed uint64) bool {
		return t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			sim.Always(t, func(t *testing.T) { sim.Race(func() { newWorld(t, seed).search() }) })
		})
	}
	if *duration == 0 {
		for i := range *seeds {
			try(cmp.Or(*firstSeed, 1) + *stride*i)
		}
		return
	}
	seed, began := cmp.Or(*firstSeed, wholeEvery*(1+rand.Uint64N(1e8))), time.Now()
	for try(seed) && time.Since(began) < *duration {
		seed += *stride
	}
}

package storage

import (
	"slices"
	"sync"

	"github.com/cespare/xxhash/v2"

	"github.com/madang-chat/madang/internal/wildcard"
)

// A session with a narrow filter may return after millions of other messages. So the first reader of a block of the log
// notes its topics in memory, and later readers skip blocks without a match. An index on the disk would cost a key for
// each message.
const (
	blockSeqs = 256
	blockBits = 8192
	maxBlocks = 32_768 // 32 MiB
)

// blockTopics is a Bloom filter of the topics in a block, and of their parent levels.
type blockTopics struct {
	bits [blockBits / 64]uint64
	next uint64 // first seq of the next block that may have messages
}

// topicBits are the bits that stand for a topic.
type topicBits [2]uint64

func bitsOf(topic string) topicBits {
	h := xxhash.Sum64String(topic)
	return topicBits{h % blockBits, h >> 32 % blockBits}
}

func (b *blockTopics) add(topic string) {
	for i := range len(topic) + 1 {
		if i == 0 || i == len(topic) || topic[i] == '/' {
			for _, n := range bitsOf(topic[:i]) {
				b.bits[n/64] |= 1 << (n % 64)
			}
		}
	}
}

func (b *blockTopics) mayHave(t topicBits) bool {
	return b.bits[t[0]/64]>>(t[0]%64)&1 == 1 && b.bits[t[1]/64]>>(t[1]%64)&1 == 1
}

// plainBlocks has the topics of complete blocks, by their first seq. It is safe for concurrent use.
type plainBlocks struct {
	mu     sync.RWMutex
	topics map[uint64]*blockTopics
}

func (p *plainBlocks) put(first uint64, b *blockTopics) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.topics == nil || len(p.topics) >= maxBlocks {
		p.topics = map[uint64]*blockTopics{}
	}
	p.topics[first] = b
}

// skip returns the first seq, from the given one on, at which one of the filters may match.
func (p *plainBlocks) skip(seq uint64, filters []string) uint64 {
	wanted := make([]topicBits, len(filters))
	for i, f := range filters {
		wanted[i] = bitsOf(wildcard.Prefix(f))
	}
	p.mu.RLock()
	defer p.mu.RUnlock()
	for {
		b := p.topics[seq-seq%blockSeqs]
		if b == nil || slices.ContainsFunc(wanted, b.mayHave) {
			return seq
		}
		seq = b.next
	}
}

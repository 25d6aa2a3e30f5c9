package cluster

import (
	"context"
	"slices"
	"sync"
	"time"
)

// Each commit waits for a sync at the leader, so a slow disk there delays the whole cluster. A disk that hangs is in
// stall.go.
const (
	slowSync       = 250 * time.Millisecond
	slowestWrite   = 10 << 20 // bytes per second; a large append gets this much more time
	speedSamples   = 8
	speedOutliers  = 2                // samples that do not count, in either direction
	speedPatience  = 10 * time.Second // a disk counts as slow, or as recovered, after this long
	speedCheck     = time.Second
	successorCheck = 5 * time.Second  // between a slow leader's questions to the voters
	handOverRetry  = time.Minute      // a failed transfer delays commands, so the next one waits
	giveWayFor     = 10 * time.Minute // a node that has given way is no successor for this long
)

// diskSpeed has the durations of the newest appends to the log.
type diskSpeed struct {
	mu      sync.Mutex
	samples [speedSamples]time.Duration
	count   uint64 // of all appends
	isSlow  bool

	changingFor time.Duration // how long the samples have contradicted isSlow
}

func (d *diskSpeed) record(took time.Duration, bytes int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.samples[d.count%speedSamples] = took - time.Duration(bytes)*time.Second/slowestWrite
	d.count++
}

func (d *diskSpeed) countAboveLocked(limit time.Duration) (n int) {
	for _, took := range d.samples {
		if took > limit {
			n++
		}
	}
	return n
}

// isFast reports whether the disk is clearly faster than a slow one, so that a leader here would make a difference.
func (d *diskSpeed) isFast() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return !d.isSlow && d.count >= speedSamples && d.countAboveLocked(slowSync/2) <= speedOutliers
}

// check updates isSlow once per speedCheck. It returns the number of appends so far, and whether further samples are
// needed to judge the disk.
func (d *diskSpeed) check() (appends uint64, isInDoubt bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	slow := d.countAboveLocked(slowSync)
	if (d.isSlow && slow <= speedOutliers) || (!d.isSlow && slow >= speedSamples-speedOutliers) {
		d.changingFor += speedCheck
	} else {
		d.changingFor = 0
	}
	if d.changingFor >= speedPatience {
		d.isSlow, d.changingFor = !d.isSlow, 0
	}
	return d.count, d.isSlow || d.changingFor > 0 || d.samples[(d.count-1)%speedSamples] > slowSync
}

// IsDiskSlow reports whether most appends to this node's log have taken over 250 ms, for 10 s or more.
func (n *Node) IsDiskSlow() bool {
	d := &n.logs.speed
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.isSlow
}

// watchDiskSpeed sets the result of IsDiskSlow, and hands leadership over while the disk is slow.
func (n *Node) watchDiskSpeed() {
	var seen uint64
	var askAt time.Duration
	for range n.ticks(speedCheck) {
		wasSlow := n.IsDiskSlow()
		appends, isInDoubt := n.logs.speed.check()
		if isInDoubt && appends == seen {
			n.probeDisk()
		}
		seen = appends
		switch isSlow := n.IsDiskSlow(); {
		case isSlow && !wasSlow:
			n.log.Warn("the disk is slow: most syncs of the log exceed the limit", "limit", slowSync, "alert", "disk_slow")
		case wasSlow && !isSlow:
			n.log.Info("the disk is fast again")
		case !n.IsLeader(): // also after a transfer that has timed out, but succeeded
			askAt = 0
		case isSlow && n.cfg.Monotonic() >= askAt:
			pause := n.handOverToFastDisk()
			askAt = n.cfg.Monotonic() + pause
		}
	}
}

// probeDisk causes an append in an idle cluster, where old samples would otherwise decide for ever.
func (n *Node) probeDisk() {
	n.prop.mu.Lock()
	cmd := n.prop.noEffect
	n.prop.mu.Unlock()
	select {
	case <-n.ready:
		if waiting, _ := n.Pending(); waiting == 0 && cmd != nil && n.Leader() != "" {
			n.Propose(slices.Clone(cmd), func([]byte, error) {})
		}
	default:
	}
}

// handOverToFastDisk transfers leadership if the voters with fast disks are a majority, since commits stay slow
// otherwise. It returns the pause before the next attempt.
func (n *Node) handOverToFastDisk() (pause time.Duration) {
	commit, answers := n.raft.CommitIndex(), n.askMembers(n.ctx, question{Ask: askHello})
	isFast := func(id string) bool { return answers[id].reply != nil && answers[id].IsFast }
	members := n.Members()
	i := slices.IndexFunc(members, func(m Member) bool {
		a := answers[m.ID]
		return m.Voter && isFast(m.ID) && n.contact.answers(m.ID) && !a.GivesWay && a.Applied+maxPromoteLag >= commit
	})
	if i < 0 || !n.IsMajorityOfFollowers(isFast) {
		return successorCheck
	}
	n.log.Warn("letting another node lead, because this node's disk is slow", "node", members[i].ID)
	n.noteGivingWay()
	ctx, cancel := context.WithTimeout(n.ctx, changeTime)
	defer cancel()
	if err := n.handOverTo(ctx, &members[i]); err != nil {
		n.log.Warn("leadership was not handed over", "err", err)
		return handOverRetry
	}
	return successorCheck
}

// noteGivingWay records that this node does not want to lead. Leadership then cannot circle, neither between a slow
// node and a draining one, nor among disks that only the load of a leader makes slow.
func (n *Node) noteGivingWay() { n.gaveWayAt.Store(int64(n.cfg.Monotonic()) | 1) }

func (n *Node) hasGivenWay() bool {
	at := time.Duration(n.gaveWayAt.Load())
	return at != 0 && n.cfg.Monotonic()-at < giveWayFor
}

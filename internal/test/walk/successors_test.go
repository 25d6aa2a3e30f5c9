package walk

import (
	"maps"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/node/backup"
)

const (
	maxClusters = 3
	backupDelay = 3 * time.Second // after which the backup has a change, or its first base
)

// newSuccessor prepares a cluster that gets its data from this one.
func (s scene) newSuccessor(b birth, m model) scene {
	if len(s.clusters) == maxClusters {
		other := pick(s, filter(s.clusters, func(c *cluster) bool { return c != s.cluster })...)
		scene{s.world, other, home}.stop()
	}
	next := scene{s.world, s.newCluster(b, m.clone()), s.ns}
	next.parent, next.numbers = s.cluster, maps.Clone(s.numbers)
	next.hasOnlyTenant, next.hasLostTenant, next.borrowsFiles = s.hasOnlyTenant, s.hasLostTenant, s.borrowsFiles
	return next
}

// create runs the command that makes the data of a successor, and starts its node.
func (s scene) create(args ...string) {
	config := s.writeConfig()
	if output, isOK := s.command(append(args, "--dev", "--config", config)...); !isOK {
		s.violate("a cluster cannot be "+string(s.birth), "%s", output[max(0, len(output)-700):])
		panic(endOfWalk{})
	}
	s.nodes = append(s.nodes, testcluster.Start(s.t, testcluster.Options{File: config, Dir: s.dataDir()}))
	s.join()
}

// restore restores an earlier moment or the present. The original stops before that, or runs on.
func (s scene) restore() {
	if s.birth == copied { // it has no backup
		return
	}
	back := min(pick(s, 0, s.roll(30), s.roll(150), s.roll(150)), len(s.moments)-1)
	to := s.moments[len(s.moments)-1-back]
	logins := s.workingLogins()
	s.asOperator("PATCH /me/settings", object{"settings": object{"step": s.step}}) // the backup now reaches the moment
	sim.Sleep(s.t, backupDelay)

	next := s.newSuccessor(pick(s, restored, restored, copied), to.model)
	next.note("is %s as it was before step %d", s.label, s.step-back)
	next.carryRevocations(s.model)
	args := []string{"restore", "--at", to.at.UTC().Format(backup.TimeLayout), s.backupDir, "--readmit"}
	switch {
	case next.birth == copied:
		next.backupDir = s.backupDir
		args = append(args, "--copy")
	case s.oneIn(2):
		s.stop()
		next.backupDir, next.operatorPassword = s.backupDir, s.operatorPassword
	default:
		next.borrowsFiles = s.outside.bucket != nil
	}
	next.create(args...)
	if back == 0 && next.birth == restored {
		next.expectLogins(logins)
	}
}

// carryRevocations adds the endings that a restore must take from the log after its moment.
func (s scene) carryRevocations(latest model) {
	for it, why := range latest.endings {
		if it.kind != passwordLink || why == used {
			s.endings[it] = why
		}
	}
	for ns, later := range latest.spaces {
		own := s.spaces[ns]
		if own == nil || own.id != later.id {
			continue
		}
		for mark, t := range later.texts {
			_, isKnown := own.texts[mark]
			isKey := t.login != nil && t.audience == wholeNamespace // a device gets its newest key packages
			if t.endedBy == used || (isKey && !isKnown) {
				own.texts[mark] = t
			}
		}
	}
}

// restoreBeforeRestrictions excludes a member from a parent, puts a room on hold, suspends the tenant, and restores
// the start of this step. Without --readmit, the restore must repeat all three.
func (s scene) restoreBeforeRestrictions() {
	s.ns = tenant
	if !s.isServed() || s.birth == copied || len(s.space().rooms) == 0 {
		return
	}
	s.excludeFromParent()
	room := pick(s, sortedKeys(s.space().rooms)...)
	s.asOperator("PUT /rooms/{room}/hold", object{"room": room})
	logins := s.workingLogins()
	s.suspend()
	sim.Sleep(s.t, backupDelay)

	next := s.newSuccessor(restored, s.model)
	next.note("is %s as it was before the hold of %s and the suspension", s.label, room)
	s.stop()
	next.backupDir, next.operatorPassword = s.backupDir, s.operatorPassword
	next.create("restore", "--at", s.before.at.UTC().Format(backup.TimeLayout), s.backupDir)
	next.resume(logins)
	next.beginHold(room)
}

func (s scene) moveTenant() {
	s.ns = tenant
	if !s.isServed() || s.hasOnlyTenant || s.birth == copied {
		return
	}
	logins := s.workingLogins()
	next := s.newSuccessor(moved, s.model)
	next.note("takes %s from %s", tenant, s.label)
	maps.DeleteFunc(next.spaces, func(ns string, _ *space) bool { return ns != tenant })
	next.hasOnlyTenant, s.hasLostTenant = true, true
	next.create("namespace", "move", tenant, s.backupDir, "--to", "https://shop.example",
		"--server", s.url(), "--token", s.in(home).operatorToken().secret)
	next.expectLogins(logins)
}

// workingLogins returns the tokens and refresh tokens of people that the cluster accepts now.
func (s scene) workingLogins() []*item {
	isLogin := func(it *item) bool { return it.user != operator && (it.isBearer() || it.kind == refreshToken) }
	return filter(s.usable(isLogin), s.try)
}

// expectLogins checks that people stay logged in if a successor has lost nothing.
func (s scene) expectLogins(logins []*item) {
	for _, it := range logins {
		if !s.try(it) {
			s.violate("a "+string(s.birth)+" cluster has logged somebody out", "%s", it)
		}
	}
}

// confirmTakeover confirms the call unless the cluster is a drill, where docs/operate/restore.md forbids it.
func confirmTakeover(c *call) {
	identity, err := c.node().Store().ClusterIdentity()
	c.must(err)
	c.params["confirm"] = identity.ID
	if c.borrowsFiles {
		c.params["confirm"] = "another"
	}
}

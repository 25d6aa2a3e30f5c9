package walk

import (
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
)

// events are the steps that are no call of the table. Their weights compare with those of the generators.
var events = []struct {
	weight int
	run    func(scene)
}{
	{16, scene.logInSomebody},
	{3, scene.logInByIssuer},
	{6, scene.logInByProvider},
	{4, scene.redeemLinkAtProvider},
	{4, scene.removeAtProvider},
	{1, scene.logInAsGuest},
	{2, scene.renewToken},
	{10, scene.connectSomebody},
	{12, scene.useSession},
	{10, scene.restartArchive},
	{5, scene.tryRestrictedRoom},
	{40, scene.tryHeldRoom},
	{80, scene.tryFamily},
	{16, scene.tryRoomMention},
	{8, scene.tryAnnotatedMessage},
	{4, scene.annotateClearedMessage},
	{8, scene.sendPiece},
	{6, scene.inspect},
	{5, scene.tryAllTokens},
	{4, scene.passTime},
	{2, scene.killLeader},
	{2, scene.restore},
	{1, scene.restoreBeforeRestrictions},
	{1, scene.moveTenant},
	{2, scene.suspendBriefly},
	{8, scene.resumeTenant},
	{5, scene.importFromSlack},
}

func (s scene) passTime() {
	pause := pick(s, 3, 3, 6, 6, 10, 65) * int(time.Second)
	s.note("%v pass", time.Duration(pause))
	sim.Sleep(s.t, time.Duration(pause))
}

// killLeader kills the leader and starts it again. A single node only restarts.
func (s scene) killLeader() {
	s.note("the leader ends, and starts again")
	s.client.CloseIdleConnections()
	if s.voters == nil {
		s.nodes[0].Restart()
	} else {
		leader := s.voters.Leader()
		s.voters.Kill(leader)
		s.voters.LeaderOf(leader)
		leader.Begin()
		s.voters.Meet()
	}
	s.hasChangedRights = true
}

func chooseTenantState(c *call) {
	c.ns = home
	c.caller = c.operatorToken()
	c.params = object{"namespace": tenant, "confirm": tenant, "state": "deleted"}
	if c.isTenantDeleted && !c.hasLostTenant {
		c.params["state"] = "served"
	}
}

func recordTenantState(c *call) {
	s := c.in(tenant)
	s.isTenantDeleted = c.params["state"] == "deleted"
	if !s.isTenantDeleted {
		sim.Sleep(c.t, time.Second)
		s.populate()
		return
	}
	if held := s.heldRooms(); len(held) > 0 && !s.hasLostTenant { // After a move, the new cluster has the holds.
		s.violate("a namespace with a room on hold is deleted", "%v", held)
	}
	s.endItems(namespaceDeleted, func(it *item) bool { return it.kind != serviceKey })
	delete(s.spaces, tenant)
	for _, n := range s.nodes {
		sim.EventuallyWithBackoff(c.t, "the namespace is deleted", func() bool {
			return n.Store().Placement(tenant).IsDropped
		})
	}
	if s.hasOnlyTenant { // no other step could run in this cluster
		s.resumeTenant()
	}
}

// resumeTenant gives the name of the deleted namespace to other people.
func (s scene) resumeTenant() {
	if s.isTenantDeleted && !s.hasLostTenant {
		s.in(home).generate("cluster.namespace.set")
	}
}

package walk

import (
	"fmt"
	"slices"
	"strings"

	"github.com/madang-chat/madang/internal/test/sim"
)

// isOperator reports whether the holder of an item may manage all namespaces.
func (w *world) isOperator(it *item) bool {
	return it.isAdmin() && (it.ns == home || it.secret == w.keyForAll)
}

// checkTenantRights judges a call about a namespace that has succeeded.
func (s scene) checkTenantRights(caller *item, name string, params object) {
	isOwnRead := name != "namespaces.put" && params.text("namespace") == caller.ns
	isAboutTenants := strings.HasPrefix(name, "namespaces.") || name == "cluster.namespaces"
	if isAboutTenants && !s.isOperator(caller) && !isOwnRead {
		s.violate(name+" succeeds without the operator", "%s with %.200s", caller, encode(params))
	}
}

func (s scene) usage() object {
	return s.in(home).asOperator("GET /namespaces/{namespace}/usage", object{"namespace": s.ns})
}

func (s scene) isDisabled(user string) bool {
	u, err := s.node().Store().User(s.ns, user)
	s.must(err)
	return u != nil && u.Disabled
}

// countedAdmins returns the number of admins who take a place of max_users.
func (s scene) countedAdmins() uint64 {
	return uint64(len(filter([]string{admin, operator}, func(user string) bool {
		u, err := s.node().Store().User(s.ns, user)
		s.must(err)
		return u.IsCounted() && !u.Disabled
	})))
}

// compareUsage checks the counters of a namespace against its lists. A disabled user is not counted.
func (s scene) compareUsage() {
	s.asOperator("PATCH /namespace", object{"find_users": "all"}) // registered hides users from admins too
	s.expectAgreement("the usage and the lists", func() (string, string) {
		users := s.asOperator("GET /users", object{"limit": 200}).list("users")
		users = filter(users, func(u object) bool { return !s.isDisabled(u.text("user")) })
		rooms := s.asOperator("GET /rooms", object{"all": true}).list("rooms")
		usage := s.usage()
		return fmt.Sprint(usage["users"], " users, ", usage["rooms"], " rooms"),
			fmt.Sprint(len(users), " users, ", len(rooms), " rooms")
	})
}

// chooseUserLimit mostly lets the operator set a limit near the present number of users.
func chooseUserLimit(c *call) {
	c.params["namespace"] = tenant
	if !c.oneIn(3) {
		c.ns = home
		c.caller = c.operatorToken()
	}
	users := uint64(c.node().Store().Usage(tenant).Users)
	c.params["max_users"] = pick(c, 0, max(users, 1)-1, users, users, users+1)
}

func recordUserLimit(c *call) {
	s := c.in(tenant)
	if !s.isServed() {
		s.violate("namespaces.put succeeds for a namespace that is gone", "%s", c.response.body)
		return
	}
	s.space().maxUsers, s.space().users = c.params.number("max_users"), s.usage().number("users")
	s.space().admins = s.countedAdmins()
	s.tryNewcomers()
}

// tryNewcomers tries to add users with further names, because the shared ones are mostly taken.
func (s scene) tryNewcomers() {
	newName := func() string { return fmt.Sprint("newcomer-", s.newID()) }
	try := func(name string, params object) {
		row := s.node().Calls().Find(name)
		params["user"] = newName()
		s.note("  %s of a newcomer -> %d", name, s.request(s.operatorToken().secret, row.Method+" "+row.Path, params).status)
	}
	try("user.register", object{"password": "a long password"})
	try("user.set", object{"name": "Newcomer"})
	try("password.link", object{})
	s.note("  a login by the issuer -> %d", s.request(s.issuerTokenOf(newName()), "GET /whoami", nil).status)
}

// checkUserLimit checks that a namespace keeps its limit, and gains no user beyond it but an admin. It lifts the limit
// after some steps, so that people can register again.
func (s scene) checkUserLimit() {
	if !s.isServed() || s.space().maxUsers == 0 {
		return
	}
	own, usage := s.space(), s.usage()
	admins := s.countedAdmins()
	most := max(own.maxUsers, own.users) + admins - min(admins, own.admins)
	if usage.number("max_users") != own.maxUsers || usage.number("users") > most {
		s.violate("max_users does not hold", "it is %d, with %d users before: %s", own.maxUsers, own.users, encode(usage))
	}
	own.users, own.admins = usage.number("users"), admins
	if s.oneIn(25) {
		s.putTenant(object{"max_users": 0})
		own.maxUsers = 0
	}
}

func (s scene) putTenant(params object) {
	s.note("the operator gives %s %s", tenant, encode(params))
	params["namespace"] = tenant
	s.in(home).asOperator("PUT /namespaces/{namespace}", params)
	sim.Settle()
}

// suspendBriefly suspends the tenant for one event, because no other step could run there.
func (s scene) suspendBriefly() {
	s.ns = tenant
	if !s.isServed() {
		return
	}
	working := s.suspend()
	pick(s, s.passTime, s.killLeader, s.moveTenant, s.checkArrivals)()
	if s.hasLostTenant {
		s.cluster = s.clusters[len(s.clusters)-1]
	}
	s.resume(working)
}

// suspend suspends the tenant, and returns the items that must work again afterwards.
func (s scene) suspend() []*item {
	isLasting := func(it *item) bool { return it.kind == passwordLink && it.expiresAt.IsZero() }
	working := slices.Concat(s.workingLogins(), filter(s.usable(isLasting), s.try))
	s.checkArrivals()
	s.putTenant(object{"suspended": true})
	s.space().isSuspended = true
	s.checkSuspension()
	return working
}

// checkSuspension tries the connections, items and passwords of the suspended tenant. objectionTo judges the items.
func (s scene) checkSuspension() {
	s.checkDeliveries()
	for _, it := range filter(s.items, func(it *item) bool { return it.ns == tenant }) {
		s.try(it)
		if it.isBearer() {
			s.connect(it)
		}
	}
	for _, user := range userNames {
		s.logIn(user)
	}
	s.usage() // The operator can still read it.
	for _, route := range []string{"GET /holds", "GET /users/" + operator + "/export"} {
		if r := s.request(s.keyForAll, route, nil); r.result()["code"] == "suspended" {
			s.violate("a suspension stops the operator", "%s: %s", route, r.body)
		}
	}
}

func (s scene) resume(working []*item) {
	s.checkSuspension()
	s.putTenant(object{"suspended": false})
	s.space().isSuspended, s.hasChangedRights = false, true
	for _, it := range working {
		if !s.try(it) {
			s.violate("the "+string(it.kind)+" does not work after a suspension", "%s", it)
		}
	}
}

package config

import (
	"strings"
	"testing"
)

// How each setting that mentions namespaces serves a tenant that is created while the node runs. allTenants means that
// the setting accepts "*", which its documentation must say.
const allTenants = "`*` = all"

var inNewTenants = map[string]string{
	"auth.backend_only":   allTenants,
	"webhooks.namespaces": allTenants,
	"push.namespace":      allTenants,

	"auth.admins":       "lists single users; a token can give the role in any namespace",
	"auth.auditors":     "as auth.admins",
	"support.namespace": "a desk is a namespace of its own, with its origins and secrets",
	"push.name":         "names no namespace",

	"auth.namespaces":                  "applies to each",
	"auth.jwt.user_claim":              "applies to each",
	"auth.http.superuser":              "applies to each",
	"rooms.retention.age":              "applies to each",
	"rooms.retention.count":            "applies to each",
	"rooms.retention.bytes":            "applies to each",
	"limits.connections_per_namespace": "applies to each",
	"limits.key_messages_per_second":   "applies to each",
}

func TestEverySettingServesANewTenant(t *testing.T) {
	tables := map[string][]*Key{"": Keys(), "webhooks.": webhookTable, "push.": providerTable, "support.": deskTable}
	seen := 0
	for prefix, keys := range tables {
		for _, k := range keys {
			if k.Default != "chat" && !strings.Contains(strings.ToLower(k.Name+k.Doc), "namespace") {
				continue
			}
			seen++
			switch how := inNewTenants[prefix+k.Name]; {
			case how == "":
				t.Errorf("%s%s concerns namespaces: let it accept \"*\", or give a reason in inNewTenants", prefix, k.Name)
			case how == allTenants && !strings.Contains(k.Doc, allTenants):
				t.Errorf("%s%s does not offer %s", prefix, k.Name, allTenants)
			}
		}
	}
	if seen != len(inNewTenants) {
		t.Errorf("inNewTenants has %d settings, and %d concern namespaces", len(inNewTenants), seen)
	}
}

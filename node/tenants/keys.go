package tenants

import (
	"context"
	"strings"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
)

// ServiceKey describes an API key, without its secret or hash.
type ServiceKey struct {
	Name      string   `json:"name" doc:"the key acts as svc~NAME; several keys can have the same name"`
	Namespace string   `json:"namespace" doc:"namespace of the key; * = all"`
	Scopes    []string `json:"scopes" doc:"what the key may do"`
}

// ServiceKeys is the result of service_keys.list.
type ServiceKeys struct {
	Keys []ServiceKey `json:"keys" doc:"in the order of the file"`
}

// KeysRow returns the row of the call that lists the API keys.
func KeysRow(chain *auth.Chain) *rpc.Call {
	list := func(_ context.Context, id auth.Identity, _ struct{}) (ServiceKeys, error) {
		if !id.Admin {
			return ServiceKeys{}, problem.New(problem.Forbidden, "Only admins may list the API keys.")
		}
		keys := []ServiceKey{}
		chain.ServiceKeys(func(name, ns string, scopes auth.Scope) {
			if ns == id.Namespace || auth.IsOperator(id) {
				keys = append(keys, ServiceKey{name, ns, strings.Split(scopes.String(), ",")})
			}
		})
		return ServiceKeys{keys}, nil
	}
	return rpc.Define("service_keys.list", "GET /service-keys", auth.ScopeAdmin,
		"List the API keys without their secrets, as an admin\n"+
			"The list comes from auth.service_keys_file of the node that answers. "+
			"The operator gets all keys, and other admins get those of their own namespace.", list, rpc.NoRPC)
}

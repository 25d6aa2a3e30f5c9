package httplogin

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/hooks/outbound"
)

// Values of Config.Format.
const (
	FormatEMQX   = "emqx"
	FormatJSON   = "mosquitto-json"
	FormatStatus = "mosquitto-status"
)

// leastMillis is the least expire_at that must be in milliseconds. As seconds it is more than 30,000 years away.
const leastMillis = 1e12

// Verdict is the meaning of an answer.
type Verdict struct {
	Account *hooks.Account // nil = refused
	HasACL  bool           // the answer has rules for topics, which have no effect
}

// Judge returns the meaning of an answer, or an error if it neither admits nor refuses. The error quotes nothing of the
// body, which may repeat the password.
func (c *Client) Judge(a *outbound.Answer) (Verdict, error) {
	switch class := a.Status / 100; {
	case class != 2 && class != 4, a.Status == http.StatusRequestTimeout, a.Status == http.StatusTooManyRequests:
		return Verdict{}, fmt.Errorf("the service answered %d", a.Status)
	case a.Status == http.StatusNoContent && c.cfg.Format == FormatEMQX, class == 2 && c.cfg.Format == FormatStatus:
		return Verdict{Account: &hooks.Account{}}, nil
	case class == 4, a.Status == http.StatusNoContent, a.Status != http.StatusOK && c.cfg.Format == FormatEMQX:
		return Verdict{}, nil
	case a.Cut:
		return Verdict{}, errors.New("the answer is too long")
	case c.cfg.Format == FormatEMQX:
		return judgeEMQX(a.Body)
	}
	var in struct{ OK bool }
	if json.Unmarshal(a.Body, &in) != nil {
		return Verdict{}, errors.New(`the answer must be JSON with "ok": true or false; check auth.http.format`)
	}
	if !in.OK {
		return Verdict{}, nil
	}
	return Verdict{Account: &hooks.Account{}}, nil
}

func judgeEMQX(body []byte) (Verdict, error) {
	var in struct {
		Result      string
		IsSuperuser any    `json:"is_superuser"`
		ExpireAt    *int64 `json:"expire_at"`
		ACL         any
	}
	err := json.Unmarshal(body, &in)
	switch {
	case in.Result == "deny", in.Result == "ignore":
		return Verdict{}, nil
	case in.Result != "allow":
		return Verdict{}, errors.New(`the answer must be JSON with "result": allow, deny or ignore; check auth.http.format`)
	case err != nil, in.ExpireAt != nil && *in.ExpireAt >= leastMillis:
		return Verdict{}, errors.New("expire_at must be an integer, in seconds since 1970")
	}
	account := &hooks.Account{Admin: in.IsSuperuser == true}
	if in.ExpireAt != nil {
		account.Expires = time.Unix(max(*in.ExpireAt, 0), 0)
	}
	return Verdict{Account: account, HasACL: in.ACL != nil}, nil
}

package logins

import (
	"encoding/json"
	"testing"

	"github.com/madang-chat/madang/internal/test/mqtttest"
)

// verdict returns the error code of a refusal, or "" for a success.
func verdict(status int, answer map[string]any) string {
	if status < 300 {
		return ""
	}
	code, _ := answer["code"].(string)
	return code
}

// rpcCode makes a call over MQTT and returns its error code.
func rpcCode(t testing.TB, c *mqtttest.Client, r role, method string, params map[string]any) string {
	t.Helper()
	return answerOf(t, c, r, method, params).Error.Code
}

// reply is the answer to an rpc call.
type reply struct {
	OK     bool
	Result json.RawMessage
	Error  struct{ Code, Detail string }
}

func answerOf(t testing.TB, c *mqtttest.Client, r role, method string, params map[string]any) (answer reply) {
	t.Helper()
	b, err := json.Marshal(map[string]any{"params": params})
	if err != nil {
		t.Fatal(err)
	}
	c.Publish(mqtttest.Message(r.namespace()+"/me/rpc/"+method, string(b), 1))
	pk := c.Next()
	if err := json.Unmarshal(pk.Payload, &answer); err != nil {
		t.Fatal(err)
	}
	if answer.OK != (answer.Error.Code == "") {
		t.Fatalf("%s: %s", method, pk.Payload)
	}
	return answer
}

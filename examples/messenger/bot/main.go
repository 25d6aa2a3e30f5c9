// Command bot is a bot on Paho that joins the room lobby and answers !ping.
package main

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"os"

	mqtt "github.com/eclipse/paho.mqtt.golang"
)

func main() {
	port := flag.Int("port", 1883, "port of the node")
	flag.Parse()
	options := mqtt.NewClientOptions().AddBroker(fmt.Sprint("tcp://127.0.0.1:", *port)).SetConnectRetry(true)
	options.SetUsername("go-bot").SetPassword(cmp.Or(os.Getenv("MADANG_PASSWORD"), "secret"))
	options.SetClientID("bot").SetCleanSession(false)
	options.SetConnectionNotificationHandler(func(_ mqtt.Client, n mqtt.ConnectionNotification) {
		if failed, ok := n.(mqtt.ConnectionNotificationFailed); ok { // Paho retries in silence.
			fmt.Fprintln(os.Stderr, "cannot connect:", failed.Reason)
		}
	})
	options.SetDefaultPublishHandler(receive) // A resumed session delivers before any Subscribe.
	options.SetOrderMatters(false)            // Otherwise a handler must not publish.
	options.SetOnConnectHandler(func(c mqtt.Client) {
		filters := map[string]byte{"chat/rooms/+/msg/text": 1, "chat/me/error": 0, "chat/me/reply": 0}
		c.SubscribeMultiple(filters, nil).Wait()
		c.Publish("chat/me/rpc/room.join", 1, false, `{"params":{"room":"lobby"}}`)
	})
	mqtt.NewClient(options).Connect()
	select {}
}

func receive(c mqtt.Client, m mqtt.Message) {
	var entry struct {
		Room  string
		Seq   uint64
		Data  struct{ Text string }
		Error json.RawMessage // of a refused call
	}
	err := json.Unmarshal(m.Payload(), &entry)
	switch {
	case m.Topic() == "chat/me/error", entry.Error != nil:
		fmt.Fprintf(os.Stderr, "%s\n", m.Payload())
	case err == nil && entry.Data.Text == "!ping":
		// A message can come twice. The cid keeps the answer single.
		answer := fmt.Sprintf(`{"cid":"pong-%d","reply_to":%[1]d,"data":{"text":"pong from Go"}}`, entry.Seq)
		c.Publish("chat/rooms/"+entry.Room+"/send", 1, false, answer)
	}
}

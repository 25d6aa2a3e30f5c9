package pubsub

import (
	"cmp"
	"fmt"
	"net"
	"net/url"
	"os"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cmd/cli/shell"
)

// Flags are the flags that pub, sub and bench share. They have the names of mosquitto's flags.
type Flags struct {
	URL, Host, User, Password string
	Port                      uint16
	CAFile                    string
	QoS                       uint8
	clientID                  string
	insecure                  bool
	portGiven                 func() bool // whether --port was given
}

// RegisterAddress adds the flags for the address of the broker.
func (f *Flags) RegisterAddress(cmd *cobra.Command) {
	fl := cmd.Flags()
	fl.Bool("help", false, "print this help") // without a short form: -h is the host, as in mosquitto's tools
	fl.StringVarP(&f.Host, "host", "h", "127.0.0.1", "`host` of the broker")
	fl.Uint16VarP(&f.Port, "port", "p", 1883, "`port` of the broker; 8883 means TLS")
	f.portGiven = func() bool { return fl.Changed("port") }
	fl.StringVar(&f.URL, "url", "", "mqtt://, mqtts://, ws:// or wss:// `URL`, instead of host and port")
	fl.StringVar(&f.CAFile, "cafile", "", "`file` with the certificates (PEM) to trust; implies TLS, and port 8883 without -p")
}

const tokenHelp = "Without -u and -P, a token in MADANG_TOKEN is used to log in."

// Target returns the address of the broker and the user and password to log in with.
func (f *Flags) Target() (u *url.URL, user, password string, err error) {
	if f.QoS > 2 {
		return nil, "", "", shell.Usagef("QoS %d: it must be 0, 1 or 2", f.QoS)
	}
	if u, err = f.address(); err != nil {
		return nil, "", "", err
	}
	switch u.Scheme {
	case "mqtt", "tcp", "mqtts", "ssl", "ws", "wss":
	default:
		return nil, "", "", shell.Usagef("--url: %q is not mqtt, mqtts, ws or wss", u.Scheme)
	}
	if u.Host == "" {
		return nil, "", "", shell.Usagef("--url %q names no host", f.URL)
	}
	user, password = f.User, f.Password
	if u.User != nil {
		user = cmp.Or(user, u.User.Username())
		if p, ok := u.User.Password(); ok {
			password = cmp.Or(password, p)
		}
		u.User = nil
	}
	if token := os.Getenv("MADANG_TOKEN"); token != "" && user == "" && password == "" {
		user, password = "-", token
	}
	return u, user, password, nil
}

// PortTLS is the registered port for MQTT over TLS.
const PortTLS = 8883

// TLSFlag returns the flag that selects TLS, or "" if no such flag is set.
func (f *Flags) TLSFlag() string {
	switch {
	case f.CAFile != "":
		return "--cafile"
	case f.insecure:
		return "--insecure"
	case f.Port == PortTLS:
		return fmt.Sprintf("-p %d", PortTLS)
	}
	return ""
}

// address returns the URL of the broker, with TLS if a flag selects it. Such a flag together with a --url without TLS
// is an error. It would have no effect, and the password would be sent in clear text.
func (f *Flags) address() (*url.URL, error) {
	flag := f.TLSFlag()
	if f.URL == "" {
		scheme, port := "mqtt", f.Port
		if flag != "" {
			scheme = "mqtts"
			if !f.portGiven() {
				port = PortTLS
			}
		}
		return &url.URL{Scheme: scheme, Host: net.JoinHostPort(f.Host, strconv.Itoa(int(port)))}, nil
	}
	u, err := url.Parse(f.URL)
	if err != nil {
		return nil, shell.Usagef("--url: %w", err)
	}
	secure := map[string]string{"mqtt": "mqtts", "tcp": "mqtts", "ws": "wss"}[u.Scheme]
	if flag != "" && secure != "" {
		return nil, shell.Usagef("%s asks for TLS, but --url begins with %s://: write %s://, or leave %[1]s out", flag, u.Scheme, secure)
	}
	return u, nil
}

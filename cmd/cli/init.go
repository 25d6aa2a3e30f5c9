package cli

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/user"
	"path"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cmd/cli/setup"
	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/node/app"
	"github.com/madang-chat/madang/node/config"
)

// serviceGroup is the group of the systemd units.
const serviceGroup = "madang"

func newInitCommand() *cobra.Command {
	var o setup.Options
	var out string
	cmd := &cobra.Command{
		Use: "init", Short: "Write the configuration, secrets and first admin of a new node or cluster",
		Long: "Write the files of a new installation, check them, and print the next commands. No file is overwritten.\n" +
			"Alone, init fills " + setup.DefaultDir + " for one node: configuration, certificate, secrets, an admin and a key for backups.\n" +
			"With --nodes and --out, it writes a directory for each node, and a job for Prometheus.\n" +
			"With --app, it adds the secrets and closed rules for chat inside your app, and prints only\n" +
			"the variables for your backend on standard output. Without --domain, that node is for\n" +
			"your own machine, and has its data in --dir too.",
		Example: "  madang init --domain chat.example.com --acme\n" +
			"  madang init --domain chat.example.com --nodes 10.0.0.1,10.0.0.2,10.0.0.3 --proxy haproxy --out cluster\n" +
			"  madang init --app http://localhost:3000 >>.env.local",
		Args: shell.ExactArgs(0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			o.App = strings.TrimSuffix(o.App, "/")
			if o.IsLocal() && !cmd.Flags().Changed("dir") && out == "" {
				o.Dir = setup.LocalDir
			}
			if o.App != "" && !cmd.Flags().Changed("admin") {
				// The app signs tokens for any of its users, and one of them may have chosen the id admin.
				o.Admin += "-" + strings.ToLower(rand.Text()[:10])
			}
			switch {
			case cmd.Flags().Changed("app") && o.App == "":
				return shell.Usagef("--app must be an origin such as http://localhost:3000")
			case (len(o.Nodes) == 0) != (out == ""):
				return shell.Usagef("--nodes and --out must be given together; --dir names the directory of a single node")
			case o.Dir == "" || strings.ContainsAny(o.Dir, "\r\n"):
				return shell.Usagef("--dir must name a directory, in one line")
			case out == "":
				return initNode(cmd, o)
			case !path.IsAbs(o.Dir):
				return shell.Usagef("--dir must be an absolute path, because it names a directory on the nodes")
			}
			o.Dir = path.Clean(o.Dir)
			return initialise(cmd, o, filepath.Clean(out), setup.NoGroup)
		},
	}
	fl := cmd.Flags()
	fl.StringVar(&o.Domain, "domain", "", "host `name` under which clients reach the service")
	fl.StringVar(&o.Admin, "admin", "admin", "`name` of the first admin")
	fl.StringVar(&o.CertFile, "cert", "", "`file` with the certificate chain (PEM) to copy (default: a self-signed certificate)")
	fl.StringVar(&o.KeyFile, "key", "", "`file` with the key (PEM) of --cert")
	fl.BoolVar(&o.HasACME, "acme", false, "let a single node get its certificate from Let's Encrypt, and serve HTTPS on port 443")
	fl.StringVar(&o.Dir, "dir", setup.DefaultDir, "`directory` in which a node reads its files")
	fl.StringSliceVar(&o.Nodes, "nodes", nil, "the 3 or 5 `nodes` of a cluster, each as HOST or NAME=HOST")
	fl.StringSliceVar(&o.Advertise, "advertise", nil,
		"`hosts` under which clients reach each of --nodes, for failover without a load balancer")
	fl.StringVar(&o.BackupURL, "backup", "",
		"`URL` of a bucket, or a directory, for the continuous backup; init makes the key that encrypts it")
	fl.StringVar(&o.BackupCredentials, "backup-credentials", "",
		"`file` to copy, with the lines aws_access_key_id=... and aws_secret_access_key=... for --backup")
	fl.StringVar(&out, "out", "", "`directory` for the files of a cluster")
	fl.StringVar(&o.Proxy, "proxy", "", "also configure a `proxy` that ends TLS: haproxy or nginx")
	fl.StringSliceVar(&o.ProxyAddresses, "proxy-address", nil, "IP `addresses` or networks of the proxy (default: those of the nodes)")
	fl.StringVar(&o.App, "app", "",
		"`origin` of the pages of your app; without --domain, --dir defaults to "+setup.LocalDir)
	fl.StringVar(&o.Webhook, "webhook", "", "`URL` at which the backend of --app receives the event user.unread")
	fl.BoolVar(&o.IsLive, "live", false, "with --app, let guests read public rooms, such as the chat of a live stream")
	return cmd
}

// textOutput returns where init writes for people. With --app, standard output has only the variables.
func textOutput(cmd *cobra.Command, o setup.Options) io.Writer {
	if o.App != "" {
		return cmd.ErrOrStderr()
	}
	return cmd.OutOrStdout()
}

// initNode writes the files of a single node on this machine.
func initNode(cmd *cobra.Command, o setup.Options) error {
	dir, err := filepath.Abs(o.Dir)
	if err != nil {
		return err
	}
	o.Dir = filepath.ToSlash(dir)
	if o.Name, err = os.Hostname(); err != nil {
		return fmt.Errorf("cannot name the node after its host: %w", err)
	}
	group := setup.NoGroup
	if g, err := user.LookupGroup(serviceGroup); err == nil && os.Geteuid() == 0 && !o.IsLocal() {
		if group, err = strconv.Atoi(g.Gid); err != nil {
			return err
		}
	}
	err = initialise(cmd, o, dir, group)
	if errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("%w; run this as root, or choose a directory with --dir", err)
	}
	text := textOutput(cmd, o)
	if err == nil && o.HasACME && (group == setup.NoGroup || o.Dir != setup.DefaultDir || allowLowPorts() != nil) {
		_, err = fmt.Fprintf(text,
			"The node needs the right to open ports below 1024. With systemd, copy %s to %s.\n",
			lowPortsFile, dropInDir)
	}
	if err == nil && group == setup.NoGroup && o.Dir == setup.DefaultDir {
		_, err = fmt.Fprintf(text,
			"The files do not have the group %s, which the systemd unit needs. A container needs no group.\n",
			serviceGroup)
	}
	return err
}

const (
	lowPortsFile = "/usr/share/madang/drop-ins/low-ports.conf"
	dropInDir    = "/etc/systemd/system/madang.service.d"
)

// allowLowPorts activates the drop-in with which the service may open the ports 80 and 443.
func allowLowPorts() error {
	if _, err := os.Stat(lowPortsFile); err != nil {
		return err
	}
	if err := os.MkdirAll(dropInDir, 0o750); err != nil {
		return err
	}
	if err := os.Symlink(lowPortsFile, path.Join(dropInDir, path.Base(lowPortsFile))); !errors.Is(err, fs.ErrExist) {
		return err
	}
	return nil
}

// initialise writes and checks the files, and prints the password. It keeps no files if the password cannot be printed.
func initialise(cmd *cobra.Command, o setup.Options, out string, group int) error {
	plan, err := setup.New(o)
	if err != nil {
		return shell.Usagef("%w", err)
	}
	return plan.Write(out, group, func() error {
		for _, dir := range plan.NodeDirs() {
			if err := checkMoved(filepath.Join(out, dir), o.Dir); err != nil {
				return err
			}
		}
		if o.App != "" {
			if err := printVariables(cmd.OutOrStdout(), plan.Variables); err != nil {
				return err
			}
		}
		_, err := textOutput(cmd, o).Write(plan.Instructions(out))
		return err
	})
}

// printVariables begins with a line break if it appends to a file, since many editors end a file without one.
func printVariables(w io.Writer, variables []byte) error {
	if file, ok := w.(*os.File); ok {
		if info, err := file.Stat(); err == nil && info.Mode().IsRegular() && info.Size() > 0 {
			variables = append([]byte("\n"), variables...)
		}
	}
	_, err := w.Write(variables)
	return err
}

// checkMoved checks the files of a node as serve does. They are in dir now, and the configuration names them in target.
func checkMoved(dir, target string) error {
	o := config.Options{File: filepath.Join(dir, setup.ConfigFile)}
	c, err := config.Load(o)
	if err != nil {
		return err
	}
	for _, k := range config.Keys() {
		if name, isInside := strings.CutPrefix(k.Value(c), target); isInside && strings.HasSuffix(k.Name, "_file") {
			o.Set = append(o.Set, k.Name+"="+filepath.Join(dir, name))
		}
	}
	if c, err = config.Load(o); err != nil {
		return err
	}
	for i, hook := range c.Webhooks {
		c.Webhooks[i].SecretFile = filepath.Join(dir, strings.TrimPrefix(hook.SecretFile, target))
	}
	return app.Check(c)
}

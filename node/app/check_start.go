package app

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"syscall"

	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/node/backup"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/storage/owner"
)

// CheckStart returns an error unless the first node of a new cluster could start now, store files and write its backup.
// Beyond Check, it opens the ports and writes an object to each bucket. It uses only Listen and DialHooks of o.
func CheckStart(ctx context.Context, c *config.Config, o Options) error {
	if err := Check(c); err != nil {
		return err
	}
	k := checker{cfg: c}
	switch {
	case o.Listen != nil:
		k.ports(o.Listen)
	case o.DialHooks == nil: // otherwise the network is simulated, and the ports of this machine do not matter
		k.ports(func(bind string) (net.Listener, error) { return new(net.ListenConfig).Listen(ctx, "tcp", bind) })
	}
	k.add("files.s3.url", checkFilesBucket(ctx, c, o.DialHooks))
	k.add("backup.url", checkBackupTarget(ctx, c, o.DialHooks))
	return errors.Join(k.errs...)
}

// ports opens all ports of the node at the same time, and closes them.
func (k *checker) ports(listen func(bind string) (net.Listener, error)) {
	c, opened := k.cfg, k.cfg.Opened()
	for _, port := range []struct {
		key, bind string
		isOpened  bool
	}{
		{"listeners.mqtt.bind", c.Listeners.MQTT.Bind, slices.Contains(opened, "mqtt")},
		{"listeners.mqtts.bind", c.Listeners.MQTTS.Bind, slices.Contains(opened, "mqtts")},
		{"listeners.web.bind", c.Listeners.Web.Bind, slices.Contains(opened, "web")},
		{"listeners.ops.bind", c.Listeners.Ops.Bind, slices.Contains(opened, "ops")},
		{"acme.bind", c.ACME.Bind, c.ACME.Domain != "" && c.ACME.Bind != ""},
		{"cluster.bind", c.Cluster.Bind, c.Cluster.HasPeers()},
	} {
		// With --dev the old node may have the default ports on this machine, and the new one gets others at its start.
		isUndecided := c.Dev && c.Source(port.key).Layer <= config.DevDefault
		if !port.isOpened || isUndecided {
			continue
		}
		switch l, err := listen(port.bind); {
		case err == nil:
			defer l.Close()
		case !errors.Is(err, syscall.EACCES): // systemd gives the right to low ports to the service, not to a command
			k.add(port.key, fmt.Errorf("%w; choose a free port and an address of this machine", err))
		}
	}
}

func checkFilesBucket(ctx context.Context, c *config.Config, dial outbound.Dial) error {
	bucket, err := filesBucket(c, dial, nil)
	if bucket == nil {
		return err
	}
	defer bucket.Close()
	return owner.CheckAccess(ctx, bucket)
}

func checkBackupTarget(ctx context.Context, c *config.Config, dial outbound.Dial) error {
	target, err := BackupTarget(c, dial)
	if err != nil || target == nil {
		return err
	}
	if bucket := backupBucket(target); bucket != nil {
		defer bucket.Close()
	}
	return backup.CheckUnused(ctx, target)
}

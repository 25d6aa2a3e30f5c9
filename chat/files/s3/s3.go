// Package s3 keeps the bytes of files in a bucket of an S3 server. Bucket implements blob.Bucket and backup.Target.
//
// The only source of credentials is a file. The package reads no variables of AWS and asks no metadata service.
package s3

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"path"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/textfile"
)

const (
	attempts    = 3
	dialTimeout = 5 * time.Second
	// stallTimeout ends a request that makes no progress. A request has no other limit, since files differ in size.
	stallTimeout = 15 * time.Second
	idleConns    = 8
	idleTimeout  = 15 * time.Second // AWS closes idle connections after about 20 s
)

// Config has the keys of a bucket, and the network.
type Config struct {
	Section         string // of the keys, for messages; "" = files.s3
	URL             string // https://host/bucket/prefix
	Region          string // "" = from the URL, or ask the server
	CredentialsFile string
	CAFile          string // "" = the authorities of the system
	TempDir         string // for large streams, during their upload; "" = that of the system

	Dial  func(ctx context.Context, network, address string) (net.Conn, error) // nil = the operating system's
	Proxy func(*url.URL) (*url.URL, error)                                     // nil = none

	// KeptVersions makes Delete remove the versions of an object too. It is called once if the server refuses that. With
	// nil, a bucket keeps its versions.
	KeptVersions func(error)
}

// withKeys completes the names of keys in a message.
func (c *Config) withKeys(text string) string {
	return strings.ReplaceAll(text, "{section}", c.Section)
}

// Bucket is a prefix in a bucket. It is safe for concurrent use.
type Bucket struct {
	config Config
	location
	transport *http.Transport
	client    atomic.Pointer[minio.Core]
	warn      sync.Once // calls KeptVersions

	hostClient atomic.Pointer[minio.Core] // for listByHost; nil if the host cannot name a bucket
	isInHost   atomic.Bool                // hostClient has listed an object
}

// New reads the files of c, and makes no request. Each error begins with the configuration key to change.
func New(c Config) (*Bucket, error) {
	c.Section = cmp.Or(c.Section, "files.s3")
	l, err := parseLocation(c.URL)
	if err != nil {
		return nil, errors.New(c.withKeys("{section}.url: " + err.Error()))
	}
	if c.Dial == nil {
		c.Dial = new(net.Dialer).DialContext
	}
	b := &Bucket{config: c, location: l}
	b.transport = &http.Transport{
		DialContext: b.dial, TLSClientConfig: &tls.Config{MinVersion: tls.VersionTLS12},
		TLSHandshakeTimeout: dialTimeout, ResponseHeaderTimeout: stallTimeout,
		MaxIdleConnsPerHost: idleConns, IdleConnTimeout: idleTimeout, DisableCompression: true,
	}
	if c.Proxy != nil {
		b.transport.Proxy = func(r *http.Request) (*url.URL, error) { return c.Proxy(r.URL) }
	}
	if c.CAFile != "" {
		if b.transport.TLSClientConfig.RootCAs, err = textfile.Authorities(c.CAFile); err != nil {
			return nil, fmt.Errorf("%s.ca_file: %w", c.Section, err)
		}
	}
	if err := b.Reload(); err != nil {
		return nil, err
	}
	return b, nil
}

// Reload reads the credentials again. After an error the old ones stay in use.
func (b *Bucket) Reload() error {
	key, err := readCredentials(b.config.CredentialsFile)
	if err != nil {
		return fmt.Errorf("%s.credentials_file: %w", b.config.Section, err)
	}
	options := minio.Options{
		Creds:  credentials.NewStaticV4(key[fieldID], key[fieldSecret], key[fieldToken]),
		Secure: b.isSecure, Region: b.config.Region, Transport: markerTransport{b.transport}, MaxRetries: attempts,
	}
	client, err := minio.NewCore(b.host, &options)
	if err != nil {
		return fmt.Errorf("%s.url: %w", b.config.Section, err)
	}
	b.client.Store(client)
	if bucket, endpoint := b.splitHost(); bucket != "" {
		options.BucketLookup = minio.BucketLookupDNS
		client, _ = minio.NewCore(endpoint, &options) // nil if the rest of the host is no valid endpoint
		b.hostClient.Store(client)
	}
	return nil
}

// Close closes the idle connections.
func (b *Bucket) Close() { b.transport.CloseIdleConnections() }

// List calls f with the base name of each object and common prefix directly below dir.
func (b *Bucket) List(ctx context.Context, dir string, f func(name string, size int64, modified time.Time)) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stall := time.AfterFunc(attempts*stallTimeout, func() { cancel(errStalled) })
	defer stall.Stop()
	prefix, isEmpty := b.prefix+dir+"/", true
	for o := range b.objects(ctx, minio.ListObjectsOptions{Prefix: prefix}) {
		err := b.explain("list", o.Err)
		if isEmpty && errors.Is(err, fs.ErrNotExist) { // some servers answer NoSuchKey for a prefix without objects
			return nil
		} else if err != nil {
			return err
		}
		isEmpty = false
		stall.Reset(attempts * stallTimeout)
		if o.Key != prefix { // some tools create an object for a directory
			f(path.Base(o.Key), o.Size, o.LastModified)
		}
	}
	return b.explain("list", context.Cause(ctx)) // the iterator can end early without an error
}

// Check returns an error unless the server answers, accepts the key and has the bucket. It writes nothing.
func (b *Bucket) Check(ctx context.Context) error {
	body, _, _, err := b.client.Load().GetObject(ctx, b.bucket, b.prefix+"check", minio.GetObjectOptions{})
	if err == nil {
		return body.Close()
	}
	if err = b.explain("read from", err); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

func (b *Bucket) dial(ctx context.Context, network, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	conn, err := b.config.Dial(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return impatientConn{conn}, nil
}

// impatientConn fails a write if the server stops reading. net/http has no timeout for that.
type impatientConn struct{ net.Conn }

func (c impatientConn) Write(p []byte) (int, error) {
	if err := c.SetWriteDeadline(clock.Now().Add(stallTimeout)); err != nil {
		return 0, err
	}
	return c.Conn.Write(p)
}

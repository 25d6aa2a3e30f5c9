package s3

import (
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"path"
	"regexp"
	"strings"

	"github.com/minio/minio-go/v7/pkg/s3utils"
)

// location is the content of files.s3.url.
type location struct {
	isSecure bool
	host     string
	bucket   string
	prefix   string // ends with a slash, unless it is empty
}

// bucketInHost matches the addresses that the console of AWS shows for objects.
var bucketInHost = regexp.MustCompile(`^(.+)\.(s3(?:[.-][a-z0-9-]+)*\.amazonaws\.com(?:\.cn)?)$`)

// parseLocation reads a URL. Its errors never repeat the whole URL, which may include a secret.
func parseLocation(raw string) (location, error) {
	u, err := url.Parse(raw)
	switch {
	case err != nil || u.Hostname() == "" || u.Scheme != "https" && u.Scheme != "http":
		return location{}, errors.New("must be https://HOST/BUCKET/PREFIX, such as https://s3.eu-central-1.amazonaws.com/my-bucket/chat")
	case strings.Contains(raw, "@") || u.RawQuery != "" || u.Fragment != "":
		return location{}, errors.New("must have no user, query or fragment; the key belongs in {section}.credentials_file")
	}
	l := location{isSecure: u.Scheme == "https", host: strings.ToLower(u.Host)}
	names := path.Clean("/" + u.Path)
	if m := bucketInHost.FindStringSubmatch(l.host); m != nil {
		l.host, names = m[2], path.Join("/", m[1], names)
	}
	l.bucket, l.prefix, _ = strings.Cut(names[1:]+"/", "/")
	if l.bucket == "" {
		return location{}, errors.New("must name a bucket after the host: https://HOST/BUCKET/PREFIX; " +
			"if the host contains the bucket, add a prefix and set {section}.region")
	}
	if err := s3utils.CheckValidBucketName(l.bucket); err != nil {
		return location{}, fmt.Errorf("%q is not the name of a bucket: %w", l.bucket, err)
	}
	return l, nil
}

// splitHost returns the start of the host that could name a bucket, and the rest. Both are empty if no start could.
// A bucket with dots may be split early, which changes no request.
func (l *location) splitHost() (bucket, endpoint string) {
	if _, err := netip.ParseAddr((&url.URL{Host: l.host}).Hostname()); err == nil {
		return "", ""
	}
	for i, c := range l.host {
		if c == '.' && s3utils.CheckValidBucketName(l.host[:i]) == nil {
			return l.host[:i], l.host[i+1:]
		}
	}
	return "", ""
}

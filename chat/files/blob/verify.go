package blob

import (
	"context"
	"crypto/sha256"
	"errors"
	"hash"
	"io"
	"io/fs"
	"sync"
	"syscall"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

// verifier hashes what is read from the start without a gap. If the hash is wrong, it withholds the last bytes and
// returns an error. So no reader gets a damaged file whole.
type verifier struct {
	io.ReadSeekCloser
	part           *part
	hash           hash.Hash
	offset, hashed int64
	onEnd          func(isGood bool) // may be nil
}

func newVerifier(r io.ReadSeekCloser, p *part, onEnd func(isGood bool)) *verifier {
	return &verifier{ReadSeekCloser: r, part: p, hash: sha256.New(), onEnd: onEnd}
}

func (v *verifier) Read(p []byte) (int, error) {
	n, err := v.ReadSeekCloser.Read(p)
	isInOrder := v.offset == v.hashed
	v.offset += int64(n)
	isDamaged := errors.Is(err, syscall.EIO) || errors.Is(err, io.EOF) && v.offset < v.part.Size
	if isInOrder && n > 0 {
		v.hash.Write(p[:n])
		if v.hashed = v.offset; v.hashed >= v.part.Size {
			isDamaged = !v.part.matches(v.hash)
			if !isDamaged && v.onEnd != nil {
				v.onEnd(true)
			}
		}
	}
	if !isDamaged {
		return n, err
	}
	if v.onEnd != nil {
		v.onEnd(false)
	}
	return 0, errDamaged
}

func (v *verifier) Seek(offset int64, whence int) (int64, error) {
	offset, err := v.ReadSeekCloser.Seek(offset, whence)
	if err != nil {
		return offset, err
	}
	if v.offset = offset; offset == 0 {
		v.hash.Reset()
		v.hashed = 0
	}
	return offset, nil
}

// checkContent reads r to its end. It returns errDamaged unless r has exactly the bytes of a part.
func checkContent(r io.Reader, p *part) error {
	h := sha256.New()
	n, err := copyPooled(h, r)
	if errors.Is(err, syscall.EIO) || err == nil && (n != p.Size || !p.matches(h)) {
		return errDamaged
	}
	return err
}

// checkPath is checkContent for a file on the disk.
func (s *Store) checkPath(ctx context.Context, path string, p *part, isUrgent bool) error {
	f, err := s.cfg.Disk.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	return checkContent(s.pace(ctx, f, isUrgent), p)
}

// copyPooled is io.Copy with a buffer of the pool.
func copyPooled(w io.Writer, r io.Reader) (int64, error) {
	buffer := buffers.Get().(*[bufferSize]byte)
	defer buffers.Put(buffer)
	return io.CopyBuffer(w, r, buffer[:])
}

// A copy whose hash was right a moment ago is sent without hashing it again, unless it was written meanwhile.
const (
	trustTime    = time.Minute
	mostVerified = 4096
)

// verified remembers the copies whose hash was right within trustTime.
type verified struct {
	mu  sync.Mutex
	all map[verifiedKey]time.Time
}

type verifiedKey struct {
	digest   digest
	sum      [32]byte
	modified int64
}

func keyOfCopy(p *part, info fs.FileInfo) verifiedKey {
	return verifiedKey{p.digest, p.SHA256, info.ModTime().UnixNano()}
}

func (v *verified) has(k verifiedKey) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	at, found := v.all[k]
	return found && clock.Since(at) < trustTime
}

func (v *verified) add(k verifiedKey) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.all == nil || len(v.all) >= mostVerified {
		v.all = map[verifiedKey]time.Time{}
	}
	v.all[k] = clock.Now()
}

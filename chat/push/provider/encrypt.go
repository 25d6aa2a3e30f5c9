package provider

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdh"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"slices"
)

const (
	saltBytes  = 16
	recordSize = 4096
	lastRecord = 2 // the delimiter of RFC 8188

	// encryptionOverhead is what encrypt adds: salt, record size, key with its length, delimiter and tag.
	encryptionOverhead = saltBytes + 4 + 1 + 65 + 1 + 16
)

// encrypt returns the body of a Web Push request, with a new key and salt.
func (s *subscription) encrypt(plain []byte) ([]byte, error) {
	own, err := ecdh.P256().GenerateKey(rand.Reader)
	if err != nil {
		return nil, err
	}
	salt := make([]byte, saltBytes)
	_, _ = rand.Read(salt) // never fails (crypto/rand)
	return s.encryptWith(own, salt, plain)
}

// encryptWith implements RFC 8291, with one record and no padding.
func (s *subscription) encryptWith(own *ecdh.PrivateKey, salt, plain []byte) ([]byte, error) {
	shared, err := own.ECDH(s.public)
	if err != nil {
		return nil, err
	}
	ownPublic := own.PublicKey().Bytes()
	material, err := hkdf.Key(sha256.New, shared, s.auth, "WebPush: info\x00"+string(s.public.Bytes())+string(ownPublic), 32)
	if err != nil {
		return nil, err
	}
	key, keyErr := hkdf.Key(sha256.New, material, salt, "Content-Encoding: aes128gcm\x00", 16)
	nonce, nonceErr := hkdf.Key(sha256.New, material, salt, "Content-Encoding: nonce\x00", 12)
	if err := errors.Join(keyErr, nonceErr); err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	gcm, err := cipher.NewGCM(block)
	if err != nil {
		return nil, err
	}
	body := append(make([]byte, 0, len(plain)+encryptionOverhead), salt...)
	body = binary.BigEndian.AppendUint32(body, recordSize)
	body = append(append(body, byte(len(ownPublic))), ownPublic...)
	return gcm.Seal(body, nonce, slices.Concat(plain, []byte{lastRecord}), nil), nil
}

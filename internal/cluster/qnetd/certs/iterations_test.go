package certs

import (
	"bytes"
	"crypto/ed25519"
	"crypto/x509"
	"errors"
	"math/big"
	"testing"

	"software.sslmate.com/src/go-pkcs12"
)

func TestOpenBag_LimitsIterations(t *testing.T) {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	template := &x509.Certificate{SerialNumber: big.NewInt(1)}
	der, err := x509.CreateCertificate(nil, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	cert, err := parseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	// Both iteration counts need a three-byte encoding. 32,768 is the smallest count that has one.
	count, excessive := []byte{2, 3, 0x00, 0x80, 0x00}, []byte{2, 3, 0x7f, 0xff, 0xff}
	for name, encoder := range map[string]*pkcs12.Encoder{"PBES2": pkcs12.Modern2023, "3DES": pkcs12.LegacyDES} {
		file, err := encoder.WithIterations(1<<15).Encode(key, cert, nil, "")
		if err != nil {
			t.Fatal(err)
		}
		if _, err := openBag(file); err != nil {
			t.Errorf("%s: openBag() = %v, want no error", name, err)
		}
		at := 0
		for _, part := range []string{"certificates", "key"} {
			at += bytes.Index(file[at:], count)
			changed := bytes.Clone(file)
			at += copy(changed[at:], excessive)
			if _, err := openBag(changed); !errors.Is(err, errIterations) {
				t.Errorf("%s with an excessive count for the %s: openBag() = %v, want %v", name, part, err, errIterations)
			}
		}
		withoutKey, err := encoder.WithIterations(1).EncodeTrustStore([]*x509.Certificate{cert}, "")
		if _, errOpen := openBag(withoutKey); err != nil || !errors.Is(errOpen, errNoKeyBag) {
			t.Errorf("%s with only an encrypted part: openBag() = %v, %v, want %v", name, errOpen, err, errNoKeyBag)
		}
	}
}

// Command voter casts one ballot through the gRPC API, and fails over between the nodes.
// docs/reference/grpc-api.md says how to generate the package quoratev1.
package main

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"encoding/pem"
	"errors"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"

	quoratev1 "voter/quorate/v1"
)

const (
	attempts       = 30
	attemptTimeout = 3 * time.Second
)

type voter struct {
	name string
	key  ed25519.PrivateKey
	ca   *x509.Certificate
}

func main() {
	log.SetFlags(0)
	if len(os.Args) != 7 {
		log.Fatal("usage: voter CA.pem HOST:PORT[,HOST:PORT...] NAME KEY.pem ELECTION CHOICE")
	}
	nodes := strings.Split(os.Args[2], ",")
	ca, err := x509.ParseCertificate(readPEM(os.Args[1]))
	check(err)
	parsed, err := x509.ParsePKCS8PrivateKey(readPEM(os.Args[4]))
	check(err)
	key, isEd25519 := parsed.(ed25519.PrivateKey)
	if !isEd25519 {
		log.Fatalf("%s is not an Ed25519 key", os.Args[4])
	}
	self := voter{name: os.Args[3], key: key, ca: ca}

	// Every attempt has the same request id, so the ballot counts at most once.
	ballot := &quoratev1.CastBallotRequest{
		RequestId:    make([]byte, 16),
		ElectionName: os.Args[5],
		Choice:       os.Args[6],
	}
	_, err = rand.Read(ballot.RequestId)
	check(err)

	for attempt := 0; attempt < attempts; attempt++ {
		node := nodes[attempt%len(nodes)]
		answer, err := self.cast(node, ballot)
		switch status.Code(err) {
		case codes.OK:
			fmt.Println(answer.Outcome)
			return
		case codes.Unavailable, codes.DeadlineExceeded, codes.ResourceExhausted:
			log.Printf("%s: %v; trying the next node", node, status.Code(err))
			time.Sleep(200 * time.Millisecond)
		default:
			log.Fatal(err)
		}
	}
	log.Fatalf("the outcome is unknown; the ballot's id is %x", ballot.RequestId)
}

// cast logs in at one node, and sends the ballot there.
func (v voter) cast(node string, ballot *quoratev1.CastBallotRequest) (*quoratev1.CastBallotResponse, error) {
	roots := x509.NewCertPool()
	roots.AddCert(v.ca)
	connection, err := grpc.Dial(node, grpc.WithTransportCredentials(credentials.NewTLS(&tls.Config{RootCAs: roots})))
	if err != nil {
		return nil, err
	}
	defer connection.Close()
	ctx, cancel := context.WithTimeout(context.Background(), attemptTimeout)
	defer cancel()

	ballot.Token, err = v.logIn(ctx, quoratev1.NewAuthServiceClient(connection))
	if err != nil {
		return nil, err
	}
	return quoratev1.NewBallotServiceClient(connection).CastBallot(ctx, ballot)
}

// logIn signs the message that auth.proto specifies, and returns a token.
func (v voter) logIn(ctx context.Context, auth quoratev1.AuthServiceClient) ([]byte, error) {
	offer, err := auth.GetChallenge(ctx, &quoratev1.GetChallengeRequest{VoterName: v.name})
	if err != nil {
		return nil, err
	}
	if len(offer.Challenge) != 32 {
		return nil, errors.New("the challenge does not have 32 bytes")
	}

	caHash := sha256.Sum256(v.ca.RawSubjectPublicKeyInfo)
	message := append([]byte("quorate/login/1\x00"), caHash[:]...)
	message = binary.BigEndian.AppendUint32(message, uint32(len(v.name)))
	message = append(message, v.name...)
	message = append(message, offer.Challenge...)

	login, err := auth.Authenticate(ctx, &quoratev1.AuthenticateRequest{
		VoterName: v.name,
		Challenge: offer.Challenge,
		Signature: ed25519.Sign(v.key, message),
	})
	return login.GetToken(), err
}

func readPEM(file string) []byte {
	text, err := os.ReadFile(file)
	check(err)
	block, _ := pem.Decode(text)
	if block == nil {
		log.Fatalf("%s is not a PEM file", file)
	}
	return block.Bytes
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

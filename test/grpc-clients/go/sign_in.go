// The library never sends its SecurityToken, and ignores the connection options of a client. But an
// application can replace the variable NewRpcClient.
package main

import (
	"context"
	"crypto/tls"
	"os"

	mq "github.com/apache/rocketmq-clients/golang/v5"
	"google.golang.org/grpc"
)

type tokenFile string

func (path tokenFile) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	token, err := os.ReadFile(string(path))
	return map[string]string{"x-mq-session-token": string(token)}, err
}

func (tokenFile) RequireTransportSecurity() bool { return true }

func init() {
	if path := os.Getenv("TOKEN_FILE"); path != "" {
		connectWith(mq.WithDialOptions(grpc.WithPerRPCCredentials(tokenFile(path))))
	}
	if path := os.Getenv("CERTIFICATE_FILE"); path != "" {
		read := func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			pair, err := tls.LoadX509KeyPair(path, path)
			return &pair, err
		}
		connectWith(mq.WithTLSConfig(&tls.Config{GetClientCertificate: read, ServerName: os.Getenv("SERVER_NAME")}))
	}
}

func connectWith(option mq.ConnOption) {
	usual := mq.NewRpcClient
	mq.NewRpcClient = func(target string, options ...mq.RpcClientOption) (mq.RpcClient, error) {
		return usual(target, append(options, mq.WithRpcClientConnOption(option))...)
	}
}

#!/usr/bin/env bash
# The program reads a PKCS12 store and serves TLS without OpenSSL's configuration and modules, which
# a machine with only the tarball may lack: tls.sh PREFIX
set -euo pipefail
prefix=$1
scratch=$(mktemp -d)
broker=
trap '[[ -z $broker ]] || kill "$broker" || true; rm -rf "$scratch"' EXIT
cd "$scratch"

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=broker \
  -addext subjectAltName=IP:127.0.0.1 -keyout key.pem -out certificate.pem 2>/dev/null
openssl pkcs12 -export -inkey key.pem -in certificate.pem -passout pass:secret -out broker.p12
printf '%s\n' listeners=SSL://127.0.0.1:0 ssl.keystore.location=broker.p12 \
  ssl.keystore.password=secret >server.properties

touch serve.log
OPENSSL_CONF=$scratch/none OPENSSL_MODULES=$scratch/none \
  "$prefix/bin/oncelog" serve data --config server.properties >>serve.log 2>&1 &
broker=$!
address=
give_up=$((SECONDS + 180))
while [[ -z $address ]]; do
  if ! kill -0 "$broker" || [[ $SECONDS -gt $give_up ]]; then cat serve.log; exit 1; fi
  sleep 0.1
  address=$(sed -n 's/.* event=serving about=\([^ ]*\) .*/\1/p' serve.log)
done
openssl s_client -connect "$address" -CAfile certificate.pem -verify_ip 127.0.0.1 \
  -verify_return_error -brief </dev/null 2>&1 | grep 'Verification: OK'
kill "$broker"
wait "$broker"
broker=
echo "ok  TLS"

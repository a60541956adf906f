# Vault's development server is the vault, and also keeps the key of SOPS.
programs=$(dirname "$LAB")/../.cache
export PATH=$PATH:$programs/vault/bin:$programs/go-sops/bin VAULT_ADDR=http://127.0.0.1:8200 VAULT_TOKEN=good
VAULT_DEV_ROOT_TOKEN_ID=good vault server -dev -dev-no-store-token >vault.log 2>&1 </dev/null &
server=$!
trap 'kill $server' EXIT
timeout 60 sh -c 'until vault kv put secret/shop api_key=from-vault; do sleep 0.5; done' >/dev/null 2>&1
vault secrets enable transit
vault write -f transit/keys/sops
echo API_KEY=from-sops >secrets.env
sops --encrypt --hc-vault-transit "$VAULT_ADDR/v1/transit/keys/sops" secrets.env >secrets.enc.env

has_key() { [ "$(orc exec web sh -c 'echo $API_KEY')" = "$1" ]; }
applies() { orc stack history shop -o json; }

# Each command runs with a good token, and then with a refused one, which must change nothing.
step() { # PAGE:LINE COMMAND
  local expected=from-vault history
  [[ $2 != sops* ]] || expected=from-sops
  echo "+ $1: $2" >&2
  eval "$2"
  has_key $expected
  history=$(applies)
  if (export VAULT_TOKEN=refused && eval "$2"); then exit 1; fi
  [ "$(applies)" = "$history" ]
  # The line that the guide forbids cannot empty the secret either.
  if API_KEY=$(VAULT_TOKEN=refused vault kv get -field=api_key secret/shop) orc apply; then exit 1; fi
  has_key $expected
}

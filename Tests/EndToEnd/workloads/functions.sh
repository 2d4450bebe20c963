# The scripts of recordings/ call these beside kubectl. Each passes its arguments on to it.

# Creates the objects of standard input. Validation by kubectl would fetch the whole schema.
create() { kubectl create --validate=false -f - "$@"; }

# Prints the status of one object.
status() { kubectl get "$@" -o yaml | sed -n '/^status:/,$p'; }

# Prints the events of one object, as the end of `describe` has them.
events() { kubectl describe "$@" | sed -n '/^Events:/,$p'; }

# Prints the metadata that controllers set, of each object of a list.
marks() {
  local field lines=
  for field in generateName labels annotations finalizers ownerReferences; do
    lines+="{.metadata.name} $field: {.metadata.$field}{'\n'}"
  done
  kubectl get "$@" -o jsonpath="{range .items[*]}$lines{end}" | sed '/: $/d'
}

# Asks once for the eviction of the first pod of a list.
evict() {
  local namespace name
  read -r namespace name < <(kubectl get pods "$@" -o jsonpath="{.items[0].metadata['namespace','name']}")
  kubectl create --raw "/api/v1/namespaces/$namespace/pods/$name/eviction" -f - > /dev/null \
    <<< '{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "'"$name"'"}}'
}

# Waits for a rollout and prints its last line. The lines before it depend on timing.
rolled() { kubectl rollout status --timeout=120s "$@" | tail -n 1; }

await() { kubectl wait --timeout=120s "$@"; }

/// The examples that `--help` prints for common commands.
enum CommandExamples {
  /// For each command, the arguments of its examples and what they do.
  static var byCommand: [String: KeyValuePairs<String, String>] {
    [
      "up": [
        "up": "start a cluster, or restart a stopped one",
        "up --nodes 2 --ingress all": "with two nodes and an Ingress controller",
      ],
      "down": [
        "down": "stop the cluster and keep its data",
        "down --purge": "also delete the data, except backups",
      ],
      "init": [
        "init": "on the first host; prints the join commands",
        "init --api-address 10.0.0.100": "with a virtual IP address for the API",
      ],
      "join": [
        "join 10.0.0.1 TOKEN": "add this host as a worker node",
        "join 10.0.0.1 TOKEN --roles all": "also run a store member and the control plane",
      ],
      "apply": [
        "apply -f web.yaml": "create or update the objects in a file",
        "apply -f manifests/ --wait": "apply a directory, and wait until everything is ready",
      ],
      "get": [
        "get pods -A": "list the pods of all namespaces",
        "get deployment web -o yaml": "print one object",
      ],
      "delete": [
        "delete -f web.yaml": "delete the objects in a file",
        "delete pods -l app=web": "delete pods by label",
      ],
      "why": [
        "why web": "explain the status of the objects named web",
        "why pod/web-0 --all": "also show the scheduler's result for each node",
      ],
      "history": [
        "history --since 1h": "list the changes of the last hour",
        "history deploy/web": "show each change of one object",
      ],
      "undo": [
        "undo namespace/shop": "restore a deleted namespace with its volumes",
        "undo --user alice --since 10m": "revert one user's recent changes",
      ],
      "logs": [
        "logs web-0 --previous": "the log from before the last restart",
        "logs deploy/web -f": "follow the log of one pod of a Deployment",
        "logs -l app=web --prefix": "the last lines of all matching pods",
      ],
      "exec": [
        "exec web-0 -- ls -l /": "run a command",
        "exec -it deploy/web -- sh": "open a shell in one pod of a Deployment",
      ],
      "compose": [
        "compose up -d": "start the services of ./compose.yaml",
        "compose logs -f": "follow the services' logs",
      ],
      "addon": ["addon list": "show the add-ons", "addon enable monitoring": "enable an add-on"],
      "store": [
        "store up": "start a three-member store on this host",
        "store put /greeting hello": "write a key",
        "store get / --prefix": "read all keys that start with /",
        "store snapshot save backup.db": "back up the store",
      ],
    ]
  }
}

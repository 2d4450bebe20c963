import Base
import ImageStoreCore
public import JSON
import KubeClientCore

extension BuildToolsImage {
  /// Returns a container that runs a shell script without any capabilities.
  ///
  /// Pass user input in `variables`, never in the script. The script writes its result to the file
  /// `$RESULT`.
  public func scriptContainer(
    _ name: String, script: String, variables: [String: String] = [:],
    volumes: [BuildStepJob.Volume] = []
  ) -> JSONValue {
    var variables = variables
    variables["RESULT"] = "/dev/termination-log"
    return [
      "name": .string(name), "image": .string(image), "imagePullPolicy": "Never",
      "command": ["sh", "-euc", .escapingVariables(script), .string(name)],
      "env": JSONValue(variables: variables), "volumeMounts": .array(volumes.map(\.mount)),
      "securityContext": ["allowPrivilegeEscalation": false, "capabilities": ["drop": ["ALL"]]],
    ]
  }

  /// The container that unpacks the tar archive on its standard input into `/work`.
  public var receiver: JSONValue {
    scriptContainer("receive", script: "tar -xmf - -C /work", volumes: [.work])
      .merging(["stdin": true, "stdinOnce": true])
  }

  /// Returns the container `build`, which builds a directory of the source and pushes the image.
  /// Its result is a `BuildResult`.
  public func builderContainer(of spec: BuildSpec, directory: String = ".", namespace: String)
    -> JSONValue
  {
    let variables = ["KEELSON": program ?? "", "REGISTRIES": registries]
    let context = "--context=\(BuildStepJob.sourceDirectory)/\(directory)"
    let flags = spec.builderFlags(namespace: namespace) + [context]
    let builder = scriptContainer(
      "build", script: Self.buildScript, variables: variables,
      volumes: [.work, .layers, .registry, .secrets, .logins])
    return builder.merging([
      "args": .array(flags.map(JSONValue.escapingVariables)),
      // buildah needs these capabilities to map the pod's users into a user namespace and to chroot
      // into the image.
      "securityContext": [
        "capabilities": ["add": ["SETUID", "SETGID", "SETFCAP", "SYS_CHROOT"]],
        "seccompProfile": ["type": "Localhost", "localhostProfile": "keelson.dev/builds"],
      ],
    ])
  }

  /// buildah's registry configuration, in the format of containers-registries.conf(5).
  private var registries: String {
    let own = """
      unqualified-search-registries = ["docker.io"]
      [[registry]]
      prefix = "\(ClusterRegistry.name)"
      location = "\(Self.gateway)"
      """
    guard let mirror else { return own }
    return """
      \(own)
      [[registry]]
      prefix = "docker.io"
      location = "\(mirror.split(byte: "/").dropFirst().joined(separator: "/"))"
      insecure = \(mirror.hasPrefix("http://"))
      """
  }

  /// The script that starts the builder in a nested user namespace, where it can mount and read all
  /// layers. `buildah unshare` cannot be used, because it does not work for root.
  private static let buildScript = #"""
    [ "$KEELSON" ] || { echo "\#(outdated)"; exit 1; }
    mkdir -p /etc/containers /tmp/certificates /var/tmp
    for file in /registry/ca.crt /logins/*.crt; do
      if [ -e "$file" ]; then ln -s "$file" /tmp/certificates/; fi
    done
    echo "$REGISTRIES" >/etc/containers/registries.conf
    echo '{"default": [{"type": "insecureAcceptAnything"}]}' >/etc/containers/policy.json
    echo root:1:65535 | tee /etc/subuid >/etc/subgid
    mkfifo /tmp/created
    unshare -U sh -c ': >/tmp/created; exec sleep inf' &
    cat /tmp/created
    echo 0 0 65536 | tee /proc/$!/uid_map >/proc/$!/gid_map
    export _CONTAINERS_USERNS_CONFIGURED=done
    exec nsenter -U -t $! unshare -m "$KEELSON" builder "$@"
    """#
}

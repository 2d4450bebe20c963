import Base
import ImageStoreCore
public import JSON
import KubeClientCore

extension Toolbox {
  /// Makes a container that runs a shell script without any capability.
  ///
  /// Users' texts belong into `variables`, never into the script. The script leaves its result in
  /// the file `$RESULT`.
  public func container(
    _ name: String, script: String, variables: [String: String] = [:],
    volumes: [StepJob.Volume] = []
  ) -> JSONValue {
    var variables = variables
    variables["RESULT"] = "/dev/termination-log"
    return [
      "name": .string(name), "image": .string(image), "imagePullPolicy": "Never",
      "command": ["sh", "-euc", .verbatim(script), .string(name)],
      "env": JSONValue(variables: variables), "volumeMounts": .array(volumes.map(\.mount)),
      "securityContext": ["allowPrivilegeEscalation": false, "capabilities": ["drop": ["ALL"]]],
    ]
  }

  /// This container unpacks the tar on its standard input into `/work`.
  public var receiver: JSONValue {
    container("receive", script: "tar -xmf - -C /work", volumes: [.work])
      .merging(["stdin": true, "stdinOnce": true])
  }

  /// Makes the container `build`, which builds a folder of the source and pushes the image. Its
  /// result is the image's reference by digest.
  public func builder(of recipe: BuildRecipe, folder: String = ".", namespace: String) -> JSONValue
  {
    let variables = [
      "FOLDER": "\(StepJob.sourceFolder)/\(folder)", "DOCKERFILE": recipe.dockerfile,
      "REPOSITORY": "\(namespace)/\(recipe.repository)", "TAG": recipe.tag,
      "REGISTRIES": registries,
    ]
    let builder = container(
      "build", script: Self.buildScript, variables: variables, volumes: [.work, .layers, .registry])
    return builder.merging([
      "args": .array(recipe.flags.map(JSONValue.verbatim)),
      // With these, buildah maps the pod's users into a user namespace, and enters the image.
      "securityContext": [
        "capabilities": ["add": ["SETUID", "SETGID", "SETFCAP", "SYS_CHROOT"]],
        "seccompProfile": ["type": "Localhost", "localhostProfile": "keelson.dev/builds"],
      ],
    ])
  }

  /// Tells buildah where images come from, in the format of containers-registries.conf(5).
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

  /// The token is read anew for the push, since a long build outlasts it. Docker's format keeps
  /// `SHELL` and `ONBUILD`, which OCI's lacks. On a base without a history, buildah would write one
  /// that is too short, and nothing could be built on the result.
  private static let buildScript = #"""
    cd "$FOLDER"
    [ -f "$DOCKERFILE" ] || { echo "there is no $DOCKERFILE in $PWD"; exit 1; }
    adapted=$(awk '\#(Dockerfile.adaptation)' "$DOCKERFILE")
    printf '%s\n' "$adapted" >"$DOCKERFILE"
    etc=/etc/containers
    mkdir -p $etc/certs.d/\#(gateway) /var/tmp
    ln -s /registry/ca.crt $etc/certs.d/\#(gateway)/
    echo "$REGISTRIES" >$etc/registries.conf
    echo '{"default": [{"type": "insecureAcceptAnything"}]}' >$etc/policy.json
    echo root:1:65535 | tee /etc/subuid >/etc/subgid
    export REGISTRY_AUTH_FILE=$etc/auth.json

    run_buildah() {
      login=$(printf 'pod:%s' "$(cat /registry/token)" | base64 -w 0)
      printf '{"auths": {"\#(gateway)": {"auth": "%s"}}}' "$login" >$REGISTRY_AUTH_FILE
      buildah --root /layers --storage-driver vfs "$@" 2>&1
    }
    run_buildah build --isolation chroot --format docker --omit-history \
      --file "$DOCKERFILE" --tag built "$@" .
    run_buildah push --quiet --retry 10 --digestfile /tmp/digest \
      built "\#(gateway)/$REPOSITORY:$TAG"
    printf %s "\#(ClusterRegistry.name)/$REPOSITORY@$(cat /tmp/digest)" >$RESULT
    """#
}

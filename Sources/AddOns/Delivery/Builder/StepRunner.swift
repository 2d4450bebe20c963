import Base
import DeliveryCore
import Linux

/// Builds one image layer from a generated Dockerfile, unless `LayerCache` has that layer.
///
/// buildah 1.28's own cache is not used: it misses changes of bind mounts and of `--chown`, and it
/// needs a layer history, which many base images lack.
struct StepRunner {
  let step: BuildStep
  let parent: String
  let context: SourceTree
  let cache: LayerCache
  let usesCache: Bool
  /// Returns the image ID of a stage or an image.
  let resolve: (String) throws -> String
  let report: (String) -> Void

  private static let staging = "/work/staging"
  /// A shell script that filters out buildah's progress messages. buildah's `--quiet` flag would
  /// also hide the output of `RUN`.
  private static let withoutProgress = #"""
    "$@" 2>&1 | awk '
      /^(STEP [0-9]+\/[0-9]+: |Copying (blob|config) sha256:|--> [0-9a-f]+$|[0-9a-f]{64}$)/ { next }
      /^(COMMIT|Getting image source signatures|Writing manifest .*|Storing signatures)$/ { next }
      { print; fflush() }'
    """#

  /// Returns the ID of the new image.
  func run() throws -> String {
    switch step.action {
    case nil: try cachedImageID([]) { try buildImage([]) }
    case .run(let action): try run(action)
    case .copy(let action): try runCopy(action)
    }
  }

  private func run(_ action: BuildStep.RunInstruction) throws -> String {
    var (run, inputs) = (action, [action.script ?? "", "\(action.isOffline)"])
    var flags = run.arguments.sorted(by: <).map { "--build-arg=\($0)=\($1)" }
    for (index, mount) in run.mounts.enumerated() {
      if let from = mount["from"] {
        run.mounts[index]["from"] = try resolve(from)
      } else if mount["type"] == "bind" {
        inputs.append(try context.digest(of: [mount["source"] ?? ""]))
      } else if mount["type"] == "secret", let id = mount["id"], BuildSpec.isSecretID(id),
        let file = ["/work/secrets/\(id)", "/secrets/\(id)"].first(where: Files.exists)
      {
        flags.append("--secret=id=\(id),src=\(file)")
      }
    }
    return try cachedImageID(run.instructions + flags + inputs) {
      if let script = run.script {
        try Files.replace("/work/script", with: Bytes(script), mode: 0o755)
        // Mount the script as a secret, which unlike a volume leaves no mount point in the layer.
        flags.append("--secret=id=.script,src=/work/script")
        run.mounts.append([
          "type": "secret", "id": ".script", "target": BuildStep.RunInstruction.scriptPath,
          "mode": "0755",
        ])
      }
      let isolation = ["unshare", "-n", "sh", "-ec", #"ip link set lo up; exec "$@""#, "sh"]
      let directory = try copyWritableMounts(of: &run)
      return try buildImage(
        run.instructions, in: directory, flags: flags, under: run.isOffline ? isolation : [])
    }
  }

  /// If any bind mount is writable, copies the sources of the bind mounts into a new build context
  /// and returns its path. Docker discards writes to bind mounts, but buildah would apply them to
  /// the original context or to the cached image.
  private func copyWritableMounts(of run: inout BuildStep.RunInstruction) throws -> String? {
    let binds = run.mounts.enumerated().filter {
      $1["type"] == "bind" && ($1["from"] == nil || $1["rw"] != nil)
    }
    guard binds.contains(where: { $1["rw"] != nil }) else { return nil }
    try Files.removeTree(Self.staging)
    try Files.makeDirectory(Self.staging, mode: 0o755)
    for (index, mount) in binds {
      let container = try mount["from"].map { try cache.runBuildah("from", "--pull-never", $0) }
      let root = try container.map { try cache.runBuildah("mount", $0) } ?? context.root
      try BuildToolRunner.run([
        "cp", "-aH", "\(root)/\(mount["source"] ?? "")", "\(Self.staging)/\(index)",
      ])
      (run.mounts[index]["from"], run.mounts[index]["source"]) = (nil, "./\(index)")
    }
    return Self.staging
  }

  /// Runs the base image's `ONBUILD` instructions, which may read any file of the build context.
  func runOnBuildTriggers(arguments: [String: String]) throws -> String {
    let flags = arguments.sorted(by: <).map { "--build-arg=\($0)=\($1)" }
    return try cachedImageID(flags + [context.digest(of: [""])]) {
      try buildImage([], flags: flags)
    }
  }

  private func runCopy(_ action: BuildStep.CopyInstruction) throws -> String {
    var copy = action
    copy.from = try copy.from.map(resolve)
    try Files.removeTree(Self.staging)
    try Files.makeDirectory(Self.staging, mode: 0o755)
    let settings =
      [copy.instruction(copying: []), copy.mode ?? "", "\(copy.keepsParents)"] + copy.excludes
    switch copy.source {
    case .document(let written, let content):
      let name = BuildContextPath.normalizedComponents(of: written).last ?? "file"
      try Files.replace("\(Self.staging)/\(name)", with: Bytes(content), mode: 0o644)
      return try cachedImageID(settings + [name, content]) {
        try buildCopyLayer(copy, staged: [name])
      }
    case .url(let url, let expected):
      let path = String(url.prefix { $0 != "?" && $0 != "#" })
      let name = BuildContextPath.normalizedComponents(of: path).last ?? "file"
      // If no checksum is given, download the file to find out whether the cached layer is current.
      let checksum = try expected ?? download(url, as: name)
      return try cachedImageID(settings + [url, checksum]) {
        let found = expected == nil ? checksum : try download(url, as: name)
        guard found == checksum else {
          throw BuildFailure("the download has the checksum \(found), not \(checksum)")
        }
        return try buildCopyLayer(copy, staged: [name])
      }
    case .paths(let paths):
      return try cachedImageID(settings + paths + [copy.from ?? context.digest(of: paths)]) {
        try buildCopyLayer(copy, paths: paths)
      }
    }
  }

  private func download(_ url: String, as name: String) throws -> String {
    try BuildToolRunner.run([
      "curl", "-fsSLg", "--proto", "=http,https", "--output", "\(Self.staging)/\(name)", "--url",
      url,
    ])
    try Files.setMode("\(Self.staging)/\(name)", 0o600)
    return try SourceTree(root: Self.staging).checksum(of: name)
  }

  private func buildCopyLayer(_ copy: BuildStep.CopyInstruction, paths: [String]) throws -> String {
    guard let from = copy.from else {
      if copy.needsSelection {
        return try buildCopyLayer(
          copy, staged: context.copySelectedFiles(paths, for: copy, into: Self.staging))
      }
      // buildah fails for a wildcard without a match, which Docker uses for optional files.
      let present = try paths.filter { try !context.matchingPaths($0).isEmpty }
        .map { "./" + BuildContextPath.normalized($0) }
      if let image = try unpackedImage(of: paths, for: copy) {
        var plain = copy
        (plain.from, plain.unpacks) = (image, false)
        return try buildImage([plain.instruction(copying: ["."])])
      }
      return try present.isEmpty
        ? buildCopyLayer(copy, staged: ["."]) : buildImage([copy.instruction(copying: present)])
    }
    guard copy.needsSelection else { return try buildImage([copy.instruction(copying: paths)]) }
    // Copy the selected files into a temporary image, because only a copy from an image preserves
    // file owners.
    let containers = try [from, "scratch"].map { try cache.runBuildah("from", "--pull-never", $0) }
    let roots = try containers.map { try cache.runBuildah("mount", $0) }
    let selected = try SourceTree(root: roots[0]).copySelectedFiles(
      paths, for: copy, into: roots[1])
    if let mode = copy.symbolicMode {
      try BuildToolRunner.run(["chmod", "-R", "--", mode, roots[1]])
    }
    var plain = copy
    plain.from = try cache.runBuildah("commit", "--quiet", containers[1])
    return try buildImage([plain.instruction(copying: selected)])
  }

  /// Returns an image with the unpacked sources of `ADD --chown`, if one of them is an archive.
  /// Otherwise buildah would keep the owners that are recorded in the archive.
  private func unpackedImage(of paths: [String], for copy: BuildStep.CopyInstruction) throws
    -> String?
  {
    guard copy.unpacks, copy.owner != nil else { return nil }
    let sources = try paths.flatMap(context.matchingPaths).map { "\(context.root)/\($0)" }
    let files = sources.filter { (try? Files.status($0).kind) == .file }
    guard !files.isEmpty else { return nil }
    let container = try cache.runBuildah("from", "scratch")
    try BuildToolRunner.run(cache.buildah + ["add", "--quiet", container] + sources + ["/"])
    let names = try Files.list(cache.runBuildah("mount", container))
    let sourceNames = files.compactMap { BuildContextPath.normalizedComponents(of: $0).last }
    if Set(names).isSuperset(of: sourceNames) { return nil }
    return try cache.runBuildah("commit", "--quiet", container)
  }

  private func buildCopyLayer(_ copy: BuildStep.CopyInstruction, staged paths: [String]) throws
    -> String
  {
    if let mode = copy.symbolicMode {
      try BuildToolRunner.run(["chmod", "-R", "--", mode, Self.staging])
    }
    return try buildImage([copy.instruction(copying: paths)], in: Self.staging)
  }

  private func cachedImageID(_ inputs: [String], make: () throws -> String) throws -> String {
    let (id, isCached) = try cache.image(
      for: [parent] + step.settings + inputs, isReusable: usesCache
    ) {
      report("STEP \(step.title)")
      return try make()
    }
    if isCached { report("CACHED \(step.title)") }
    return id
  }

  /// Builds an image in Docker format, which preserves `HEALTHCHECK`, `SHELL` and `ONBUILD`. The
  /// history is omitted: on a base without one, buildah would write a history that is too short,
  /// and nothing could be built on the result.
  private func buildImage(
    _ instructions: [String], in directory: String? = nil, flags: [String] = [],
    under prefix: [String] = []
  ) throws -> String {
    let lines = ["FROM \(parent)"] + step.settings + instructions
    try Files.replace("/tmp/Dockerfile", with: Bytes(lines.joined(separator: "\n") + "\n"))
    let fixed = [
      "build", "--pull-never", "--isolation=chroot", "--format=docker", "--omit-history",
      "--identity-label=false",
      "--ignorefile=/dev/null", "--iidfile=/tmp/id", "--file=/tmp/Dockerfile",
    ]
    try BuildToolRunner.runShellScript(
      Self.withoutProgress, prefix + cache.buildah + fixed + flags + [directory ?? context.root])
    return try Files.read("/tmp/id").text.split(byte: ":").suffix(1).joined()
  }
}

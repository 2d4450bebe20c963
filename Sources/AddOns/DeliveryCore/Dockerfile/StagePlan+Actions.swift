import Base

/// The instructions that change the file system.
extension StagePlan {
  func parseRun(_ instruction: Instruction) throws(Dockerfile.Failure) -> BuildStep.RunInstruction {
    let documents = instruction.documents
    let isScript =
      documents.count == 1 && instruction.text.hasPrefix(bytes: "<<")
      && instruction.words.count <= (instruction.text.hasPrefix(bytes: "<< ") ? 2 : 1)
    let text =
      isScript
      ? documents[0].content
      : instruction.text + documents.map { "\n\($0.content)\($0.name)" }.joined()
    var run = BuildStep.RunInstruction(
      command: instruction.list ?? shell + [text], arguments: arguments)
    if isScript, text.hasPrefix(bytes: "#!") {
      (run.command, run.script) = ([BuildStep.RunInstruction.scriptPath], text)
    }
    let network = try flagValue("network", of: instruction) ?? "default"
    guard ["default", "none"].contains(network) else {
      throw instruction.makeError("--network must be default or none")
    }
    run.isOffline = network == "none"
    for written in try flagValues("mount", of: instruction) {
      var options = try parseMountOptions(written, instruction)
      if let variable = options.removeValue(forKey: "env") {
        options["id"] = options["id"] ?? variable
        let path = options["target"] ?? "/run/secrets/\(options["id"] ?? "")"
        // Make the secret file readable by all users by default, as an environment variable would
        // be.
        (options["target"], options["mode"]) = (path, options["mode"] ?? "0444")
        let script = #"if [ -e "$1" ]; then export "$0=$(cat "$1")"; fi; shift; exec "$@""#
        run.command = ["/bin/sh", "-c", script, variable, path] + run.command
      }
      run.mounts.append(options)
    }
    return run
  }

  private func parseMountOptions(_ text: String, _ instruction: Instruction)
    throws(Dockerfile.Failure) -> [String: String]
  {
    let synonyms = [
      "src": "source", "dst": "target", "destination": "target", "readonly": "ro",
      "readwrite": "rw",
    ]
    var options = ["type": "bind"]
    for part in text.split(byte: ",") {
      let (name, value) = part.split(atFirst: "=") ?? (part, "")
      options[synonyms[name.lowercased()] ?? name.lowercased()] = String(value)
    }
    options["target"] = options["target"].map(absolutePath)
    for name in ["ro", "rw"] { options[name] = options[name].flatMap { $0 == "false" ? nil : "" } }
    if options["required"] == "" { options["required"] = "true" }
    // The option `sharing` is not needed, because builds that share a cache never run at the same
    // time.
    options["sharing"] = nil
    switch options["type"] {
    case "bind": options["source"] = "./" + BuildContextPath.normalized(options["source"] ?? "")
    case "secret":
      options["id"] =
        options.removeValue(forKey: "source") ?? options["id"]
        ?? options["target"]?.split(byte: "/").last.map(String.init)
    case "cache", "tmpfs": break
    default: throw instruction.makeError("a mount must have the type bind, cache, secret or tmpfs")
    }
    return options
  }

  func parseCopies(_ instruction: Instruction) throws(Dockerfile.Failure) -> [BuildStep
    .CopyInstruction]
  {
    var sources = try operands(instruction)
    guard let destination = sources.popLast(), !sources.isEmpty else {
      throw instruction.makeError("expected sources and a destination")
    }
    var common = BuildStep.CopyInstruction(
      source: .paths([]), destination: absolutePath(destination),
      owner: try flagValue("chown", of: instruction), mode: try flagValue("chmod", of: instruction),
      excludes: try flagValues("exclude", of: instruction),
      keepsParents: try flagValue("parents", of: instruction) == "true")
    let endsAtDirectory = ["", ".", ".."].contains(
      destination.split(atLast: "/")?.after ?? destination[...])
    if endsAtDirectory || sources.count > 1 || common.keepsParents, common.destination != "/" {
      common.destination += "/"
    }
    let unpack = try flagValue("unpack", of: instruction)
    var copies: [BuildStep.CopyInstruction] = []
    for document in instruction.documents {
      let content =
        document.isQuoted
        ? document.content : try expand(document.content, instruction, keepsQuotes: true)
      common.source = .document(name: document.name, content: content)
      copies.append(common)
    }
    var paths: [String] = []
    for source in sources where !source.hasPrefix(bytes: "<<") {
      guard instruction.verb == "ADD",
        source.contains(bytes: "://") || source.hasPrefix(bytes: "git@")
      else {
        paths.append(source)
        continue
      }
      guard source.hasPrefix(bytes: "http"), !source.prefix(while: { $0 != "#" }).hasSuffix(".git")
      else { throw instruction.makeError("a Git repository is not supported; use RUN git clone") }
      common.source = .url(source, checksum: try flagValue("checksum", of: instruction))
      common.unpacks = unpack == "true"
      copies.append(common)
    }
    guard !paths.isEmpty else { return copies }
    guard try flagValue("checksum", of: instruction) == nil else {
      throw instruction.makeError("--checksum requires a URL")
    }
    (common.source, common.from) = (.paths(paths), try flagValue("from", of: instruction))
    common.unpacks = instruction.verb == "ADD" && unpack != "false"
    return copies + [common]
  }
}

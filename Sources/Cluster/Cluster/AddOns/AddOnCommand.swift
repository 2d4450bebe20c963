public import AddOnBundles
import Base
public import ClusterCore
public import CommandKit
public import EventLoop

extension Command {
  public static let addOn = Command(
    CommandTable(
      program: "keelson addon", summary: "List, enable and disable the cluster's add-ons.",
      rows: [addOnList, addOnEnable, addOnDisable], defaultVerb: "list"),
    name: "addon")

  private static let addOnNames = Operands.words(AddOn.all.map(\.name))

  private static let addOnList = Command(
    "list", aliases: ["ls"],
    summary: "List add-ons and their health; give a NAME to see its settings.",
    operands: addOnNames
  ) {
    .forClusterCommand("keelson addon list", operands: "[NAME...]")
  } runOnCluster: { values, _, directory, loop in
    let named = try values.operands.map(AddOn.named)
    let list = AddOnInstaller.with(named.isEmpty ? AddOn.all : named) { $0.addToListing }
    let listing = try await directory.run(list, loop: loop).workloads.listing
    printOutput(TextTable.kubectl.text(listing.overview), terminator: "")
    if !named.isEmpty {
      printOutput("\n" + TextTable.kubectl.text(listing.settings), terminator: "")
    }
    if !listing.notes.isEmpty { printOutput("\n" + listing.notes.joined(separator: "\n")) }
    return listing.isHealthy ? 0 : 1
  }

  private static let addOnEnable = Command(
    "enable", summary: "Install or update an add-on, and wait until it is healthy.",
    operands: addOnNames
  ) {
    var flags = addOnFlags("enable")
    flags.declare(
      "set", .repeated, help: "set an add-on setting, as KEY=VALUE (see keelson addon list NAME)")
    return flags
  } runOnCluster: { values, _, directory, loop in
    let (addOn, timeout) = try values.addOnToChange()
    try await directory.enable(
      addOn, assigning: values.repeatedValues("set"), within: timeout, loop: loop)
    return 0
  }

  private static let addOnDisable = Command(
    "disable", summary: "Disable an add-on; keep its data unless --purge is given.",
    operands: addOnNames
  ) {
    var flags = addOnFlags("disable")
    flags.declare("purge", .boolean, help: "also delete the add-on's data")
    flags.declareConfirmationFlag()
    return flags
  } runOnCluster: { values, _, directory, loop in
    let (addOn, timeout) = try values.addOnToChange()
    let purges = values.boolean("purge")
    if purges {
      let found = try await directory.run(
        AddOnInstaller.with([addOn]) { $0.findBoundClaims }, loop: loop)
      try values.confirmDestruction(of: found.workloads.claims, by: "the purge")
    }
    try await directory.run(
      AddOnInstaller.with([addOn], within: timeout) { $0.disable(purges: purges) }, loop: loop)
    return 0
  }

  private static func addOnFlags(_ verb: String) -> FlagSet {
    var flags = FlagSet.forClusterCommand("keelson addon " + verb, operands: "NAME")
    flags.declare(
      "timeout", .duration, default: "2m",
      help: "how long to wait for the command to finish, at most 1h")
    return flags
  }
}

extension FlagValues {
  fileprivate func addOnToChange() throws -> (AddOn, timeout: Duration) {
    guard operands.count == 1 else {
      throw InvalidFlagError(
        "expected one add-on name; available add-ons: "
          + AddOn.all.map(\.name).joined(separator: ", "))
    }
    let timeout = duration("timeout")
    guard timeout > .zero, timeout <= .seconds(3600) else {
      throw InvalidFlagError("--timeout must be greater than 0 and at most 1h")
    }
    try SelectedCluster(self).requireWritable()
    return (try .named(operands[0]), timeout)
  }
}

extension ClusterDirectory {
  /// Enables an add-on on this host, in place of `previousHost` if one is given.
  public func enable(
    _ addOn: AddOn, assigning settings: [String] = [], from previousHost: String? = nil,
    within timeout: Duration, loop: EventLoop
  ) async throws {
    let step = AddOnInstaller.with([addOn], from: previousHost, within: timeout) {
      try $0.enable(assigning: settings)
    }
    try await run(step, loop: loop)
  }
}

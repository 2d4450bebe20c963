import AddOnBundles
import Base
import ClusterCore
public import CommandKit
import EventLoop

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
  } runOnCluster: { values, plan, directory, loop in
    let named = try values.operands.map(AddOn.named)
    var listing = AddOnListing()
    for addOn in named.isEmpty ? AddOn.all : named {
      let host = AddOnHostFiles(addOn: addOn, plan: plan, directory: directory)
      let session = try AddOnInstaller(host, timeout: .zero, loop: loop)
      let record = try await session.objects.readRecord()
      var problem: String?
      if let record, record.state == .enabled {
        problem = try await session.healthProblem(of: record)
      }
      listing.add(addOn, record: record, failure: problem)
    }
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
  } run: { flags, arguments in
    changeAddOn(flags, arguments) { try await $0.enable(assigning: $1.repeatedValues("set")) }
  }

  private static let addOnDisable = Command(
    "disable", summary: "Disable an add-on; keep its data unless --purge is given.",
    operands: addOnNames
  ) {
    var flags = addOnFlags("disable")
    flags.declare("purge", .boolean, help: "also delete the add-on's data")
    flags.declareConfirmationFlag()
    return flags
  } run: { flags, arguments in
    changeAddOn(flags, arguments) { installer, values in
      let purges = values.boolean("purge")
      if purges {
        try values.confirmDestruction(of: await installer.objects.boundClaims(), by: "the purge")
      }
      try await installer.disable(purges: purges)
    }
  }

  private static func addOnFlags(_ verb: String) -> FlagSet {
    var flags = FlagSet.forClusterCommand("keelson addon " + verb, operands: "NAME")
    flags.declare(
      "timeout", .duration, default: "2m",
      help: "how long to wait for the command to finish, at most 1h")
    return flags
  }

  private static func changeAddOn(
    _ flags: FlagSet, _ arguments: [String],
    _ change: @escaping @Sendable (AddOnInstaller, FlagValues) async throws -> Void
  ) -> Int32 {
    runOnCluster(flags, arguments) { values, plan, directory, loop in
      guard values.operands.count == 1 else {
        throw InvalidFlagError(
          "expected one add-on name; available add-ons: "
            + AddOn.all.map(\.name).joined(separator: ", "))
      }
      let timeout = values.duration("timeout")
      guard timeout > .zero, timeout <= .seconds(3600) else {
        throw InvalidFlagError("--timeout must be greater than 0 and at most 1h")
      }
      try SelectedCluster(values).requireWritable()
      let host = AddOnHostFiles(
        addOn: try .named(values.operands[0]), plan: plan, directory: directory)
      try await change(try AddOnInstaller(host, timeout: timeout, loop: loop), values)
      return 0
    }
  }
}

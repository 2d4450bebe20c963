import Base
import EtcdAPI

/// The flags of `get`, `put` and `del`, and the requests built from them. Also used by `txn`.
enum KeyCommandArguments {
  /// A range request, and whether only its values are printed.
  struct GetOptions: Hashable, Sendable {
    var request: RangeRequest
    var valueOnly: Bool
  }

  // MARK: - get

  static let getFlags = makeFlagSet("get", operands: "<key> [range_end]", declareGetFlags)

  static func declareGetFlags(_ flags: inout FlagSet) {
    declareConsistencyFlag(&flags)
    flags.declare("order", .text, help: "Order of results; ASCEND or DESCEND")
    flags.declare("sort-by", .text, help: "Sort target; CREATE, KEY, MODIFY, VALUE, or VERSION")
    flags.declare(
      "limit", .integer, default: "0", help: "Maximum number of results; 0 means no limit")
    flags.declare("prefix", .boolean, help: "Get keys with matching prefix")
    flags.declare(
      "from-key", .boolean,
      help: "Get keys that are greater than or equal to the given key using byte compare")
    flags.declare(
      "rev", .integer, default: "0",
      help: "Read the keys as of this revision; 0 means the latest revision")
    flags.declare("min-create-rev", .integer, help: "Minimum create revision")
    flags.declare("max-create-rev", .integer, help: "Maximum create revision")
    flags.declare("min-mod-rev", .integer, help: "Minimum modification revision")
    flags.declare("max-mod-rev", .integer, help: "Maximum modification revision")
    flags.declare("keys-only", .boolean, help: "Get only the keys")
    flags.declare("count-only", .boolean, help: "Get only the count")
    flags.declare(
      "print-value-only", .boolean, help: "Only write values in the \"simple\" output format")
  }

  static func parseGetOptions(_ values: FlagValues) throws(CommandFailure) -> GetOptions {
    let (key, end) = try keyRange(values, command: "get", extraOperands: true)
    var request = RangeRequest(key: key, rangeEnd: end)
    request.limit = values.integer("limit")
    request.revision = values.integer("rev")
    request.minCreateRevision = values.integer("min-create-rev")
    request.maxCreateRevision = values.integer("max-create-rev")
    request.minModRevision = values.integer("min-mod-rev")
    request.maxModRevision = values.integer("max-mod-rev")
    request.keysOnly = values.boolean("keys-only")
    request.countOnly = values.boolean("count-only")
    request.serializable = try isSerializable(values)
    try applySortFlags(&request, values)
    if request.keysOnly && request.countOnly {
      throw CommandFailure(
        .badArguments,
        "`--keys-only` and `--count-only` cannot be set at the same time, choose one")
    }
    return GetOptions(request: request, valueOnly: values.boolean("print-value-only"))
  }

  @Sendable static func declareConsistencyFlag(_ flags: inout FlagSet) {
    flags.declare(
      "consistency", .text, default: "l",
      help: "read consistency: l (linearizable) or s (serializable)")
  }

  static func isSerializable(_ values: FlagValues) throws(CommandFailure) -> Bool {
    switch values.text("consistency") {
    case "l": return false
    case "s": return true
    case let other:
      throw CommandFailure(
        .badFeature, "unknown consistency flag \(GoStringFormatting.quoted(other))")
    }
  }

  private static func applySortFlags(
    _ request: inout RangeRequest, _ values: FlagValues
  ) throws(CommandFailure) {
    let (order, target) = (values.text("order"), values.text("sort-by"))
    switch order.uppercased() {
    case "": break
    case "ASCEND": request.sortOrder = .ascend
    case "DESCEND": request.sortOrder = .descend
    default: throw CommandFailure(.badFeature, "bad sort order \(order)")
    }
    switch target.uppercased() {
    case "", "KEY": request.sortTarget = .key
    case "CREATE": request.sortTarget = .create
    case "MODIFY": request.sortTarget = .mod
    case "VALUE": request.sortTarget = .value
    case "VERSION": request.sortTarget = .version
    default: throw CommandFailure(.badFeature, "bad sort target \(target)")
    }
    // Keys are in ascending order by default (see clientv3's WithSort).
    if request.sortTarget == .key && request.sortOrder == .ascend { request.sortOrder = .none }
  }

  // MARK: - put

  static let putFlags = makeFlagSet("put", operands: "<key> <value>", declarePutFlags)

  static func declarePutFlags(_ flags: inout FlagSet) {
    flags.declare(
      "lease", .text, default: "0",
      help: "ID (in hexadecimal) of the lease to attach to the key; 0 means no lease")
    flags.declare("prev-kv", .boolean, help: "return the previous key-value pair")
    flags.declare("ignore-value", .boolean, help: "update the key using its current value")
    flags.declare("ignore-lease", .boolean, help: "update the key using its current lease")
  }

  /// `input` reads all of standard input, and is called only if no value is given. It returns nil
  /// if standard input is unavailable.
  static func makePutRequest(
    _ values: FlagValues, input: () -> Bytes?
  ) throws(CommandFailure) -> PutRequest {
    let operands = values.operands
    let wrongCount = CommandFailure(
      .badArguments, "put command needs 1 argument and input from stdin or 2 arguments")
    guard let key = operands.first else { throw wrongCount }
    var request = PutRequest(key: ArgumentEncoding.decode(key))
    request.prevKv = values.boolean("prev-kv")
    request.ignoreValue = values.boolean("ignore-value")
    request.ignoreLease = values.boolean("ignore-lease")
    if request.ignoreValue {
      try values.requireOperands(1, "put command needs only 1 argument when 'ignore-value' is set")
    } else if operands.count > 1 {
      request.value = ArgumentEncoding.decode(operands[1])
    } else {
      guard let value = input(), !value.isEmpty else { throw wrongCount }
      request.value = value
    }
    let lease = values.text("lease")
    guard let id = Int64(lease, radix: 16) else {
      throw CommandFailure(
        .badArguments,
        "bad lease ID (\(GoStringFormatting.parseIntErrorMessage(lease))), expecting ID in Hex")
    }
    request.lease = id
    return request
  }

  // MARK: - del

  static let deleteFlags = makeFlagSet("del", operands: "<key> [range_end]", declareDeleteFlags)

  static func declareDeleteFlags(_ flags: inout FlagSet) {
    flags.declare("prefix", .boolean, help: "delete keys with matching prefix")
    flags.declare(
      "range", .boolean,
      help: "skip the warning and the 2-second delay before deleting a range of keys")
    flags.declare("prev-kv", .boolean, help: "return the deleted key-value pairs")
    flags.declare(
      "from-key", .boolean,
      help: "delete keys that are greater than or equal to the given key in byte order")
  }

  static func makeDeleteRequest(_ values: FlagValues) throws(CommandFailure) -> DeleteRangeRequest {
    let (key, end) = try keyRange(values, command: "del", extraOperands: false)
    return DeleteRangeRequest(key: key, rangeEnd: end, prevKv: values.boolean("prev-kv"))
  }

  // MARK: - Ranges

  /// Returns the key and range end given by the operands, `--prefix` and `--from-key`. If
  /// `extraOperands` is set, operands after the second are ignored, as in etcdctl.
  static func keyRange(
    _ values: FlagValues, command: String, extraOperands: Bool
  ) throws(CommandFailure) -> (key: Bytes, end: Bytes) {
    let (isPrefix, isFromKey) = (values.boolean("prefix"), values.boolean("from-key"))
    if isPrefix && isFromKey {
      throw CommandFailure(
        .badArguments, "`--prefix` and `--from-key` cannot be set at the same time, choose one")
    }
    guard let first = values.operands.first, extraOperands || values.operands.count <= 2 else {
      throw CommandFailure(
        .badArguments,
        "\(command) command needs one argument as key and an optional argument as range_end")
    }
    let key = ArgumentEncoding.decode(first)
    if values.operands.count > 1 {
      if isPrefix || isFromKey {
        throw CommandFailure(
          .badArguments,
          "too many arguments, only accept one argument when `--prefix` or `--from-key` is set")
      }
      return (key, ArgumentEncoding.decode(values.operands[1]))
    }
    if isPrefix {
      let request = RangeRequest(prefix: key)
      return (request.key, request.rangeEnd)
    }
    if isFromKey { return (key.isEmpty ? KeyRanges.unbounded : key, KeyRanges.unbounded) }
    return (key, Bytes())
  }

  private static func makeFlagSet(
    _ name: String, operands: String, _ declare: (inout FlagSet) -> Void
  ) -> FlagSet {
    var flags = FlagSet(command: name, operands: operands)
    declare(&flags)
    return flags
  }
}

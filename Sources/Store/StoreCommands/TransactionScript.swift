import Base
import EtcdAPI

/// Parses a transaction in the format of etcdctl's `txn`: comparisons, success requests and failure
/// requests, each followed by a blank line.
struct TransactionScript: Hashable, Sendable {
  enum Section: Hashable, Sendable, CaseIterable {
    case compares, success, failure

    var prompt: String {
      switch self {
      case .compares: "compares:"
      case .success: "success requests (get, put, del):"
      case .failure: "failure requests (get, put, del):"
      }
    }
  }

  private(set) var transaction = TxnRequest()
  /// The section that the next line belongs to; nil once the script is complete.
  private(set) var section: Section? = .compares

  /// - Throws: etcdctl's error message for a malformed line.
  mutating func append(line: String) throws(CommandFailure) {
    guard let section else { return }
    let line = line.trimmingSpace
    if line.isEmpty {
      switch section {
      case .compares: self.section = .success
      case .success: self.section = .failure
      case .failure: self.section = nil
      }
      return
    }
    switch section {
    case .compares: transaction.compare.append(try Compare(script: line))
    case .success: transaction.success.append(try RequestOp(script: line))
    case .failure: transaction.failure.append(try RequestOp(script: line))
    }
  }
}

extension String {
  fileprivate var trimmingSpace: String {
    let front = drop(while: \.isWhitespace)
    guard let last = front.lastIndex(where: { !$0.isWhitespace }) else { return "" }
    return String(front[...last])
  }
}

extension Compare {
  /// Parses `target("key") operator "value"`. Lease values are hexadecimal.
  init(script line: String) throws(CommandFailure) {
    func malformed(_ reason: String) -> CommandFailure {
      CommandFailure(
        .invalidInput, "malformed comparison: \(line)\(reason)",
        hint: "A comparison looks like: mod(\"key\") > \"0\"")
    }
    guard let parenthesis = line.firstIndex(of: "(") else { throw malformed("") }
    let target = String(line[..<parenthesis])
    var rest = line[line.index(after: parenthesis)...]
    let key = GoStringFormatting.consumeQuoted(from: &rest) ?? Bytes()
    let hasKey = rest.popFirst() == ")"
    rest = rest.drop(while: \.isWhitespace)
    let sign = rest.prefix { !$0.isWhitespace }
    rest = rest.dropFirst(sign.count).drop(while: \.isWhitespace)
    guard hasKey, !sign.isEmpty, let value = GoStringFormatting.consumeQuoted(from: &rest) else {
      throw malformed("; got \(target)(\(GoStringFormatting.quoted(key))) \(sign) \"\"")
    }
    guard let result = CompareResult(script: String(sign)) else {
      throw malformed(" (unknown operator \(sign))")
    }
    func number(radix: Int = 10) throws(CommandFailure) -> Int64 {
      guard let number = Int64(value.text, radix: radix) else {
        throw CommandFailure(.invalidInput, "invalid txn compare request: \(line)")
      }
      return number
    }
    self.init(result: result, key: key)
    (self.target, targetUnion) =
      switch target {
      case "ver", "version": (.version, .version(try number()))
      case "c", "create": (.create, .createRevision(try number()))
      case "m", "mod": (.mod, .modRevision(try number()))
      case "val", "value": (.value, .value(value))
      case "lease": (.lease, .lease(try number(radix: 16)))
      default: throw malformed(" (unknown target \(target))")
      }
  }
}

extension Compare.CompareResult {
  fileprivate init?(script text: String) {
    switch text {
    case "=": self = .equal
    case "!=": self = .notEqual
    case ">": self = .greater
    case "<": self = .less
    default: return nil
    }
  }
}

extension RequestOp {
  /// Parses a `get`, `put` or `del` line, which accepts the flags of that command.
  init(script line: String) throws(CommandFailure) {
    let words = try ScriptTokenizer.split(line)
    guard words.count >= 2 else {
      throw CommandFailure(.invalidInput, "invalid txn compare request: \(line)")
    }
    let arguments = Array(words.dropFirst())
    func parseArguments(_ flags: FlagSet) throws(CommandFailure) -> FlagValues {
      do {
        return try flags.parse(arguments)
      } catch {
        throw CommandFailure(.invalidInput, "invalid txn request: \(line)", hint: error.description)
      }
    }
    self.init()
    switch words[0] {
    case "get":
      let values = try parseArguments(KeyCommandArguments.getFlags)
      request = .range(try KeyCommandArguments.parseGetOptions(values).request)
    case "put":
      let values = try parseArguments(KeyCommandArguments.putFlags)
      request = .put(try KeyCommandArguments.makePutRequest(values) { nil })
    case "del":
      let values = try parseArguments(KeyCommandArguments.deleteFlags)
      request = .deleteRange(try KeyCommandArguments.makeDeleteRequest(values))
    default: throw CommandFailure(.invalidInput, "invalid txn request: \(line)")
    }
  }
}

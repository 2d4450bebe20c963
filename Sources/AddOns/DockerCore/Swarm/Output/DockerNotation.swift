import Base
import JSON
import KubeClientCore
import Objects

extension JSONValue {
  /// Returns the time since this timestamp, in Docker's format.
  func age(at now: WallTime) -> String {
    let seconds = (now.milliseconds - (WallTime(rfc3339: plainText) ?? now).milliseconds) / 1000
    let (hour, day): (Int64, Int64) = (3600, 86400)
    return switch seconds {
    case ..<1: "Less than a second ago"
    case 1: "1 second ago"
    case ..<60: "\(seconds) seconds ago"
    case ..<120: "About a minute ago"
    case ..<hour: "\(seconds / 60) minutes ago"
    case ..<(2 * hour): "About an hour ago"
    case ..<(2 * day): "\(seconds / hour) hours ago"
    case ..<(14 * day): "\(seconds / day) days ago"
    case ..<(60 * day): "\(seconds / day / 7) weeks ago"
    default: "\(seconds / day / 30) months ago"
    }
  }

  /// Converts Kubernetes' quantities `cpu` and `memory` to Docker's units.
  var dockerResources: JSONValue {
    let (cores, memory) = (Quantity(json: self["cpu"]), Quantity(json: self["memory"]))
    return [
      "NanoCPUs": .integer(cores?.nanoValue ?? 0), "MemoryBytes": .integer(memory?.value ?? 0),
    ]
  }
}

extension String {
  var capitalized: String { prefix(1).uppercased() + dropFirst() }

  var withImageTag: String {
    split(byte: "/").last?.contains(":") == true ? self : self + ":latest"
  }

  func validateAsName(of noun: String) throws(SwarmError) {
    let isPlain = allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) }
    guard isPlain, (1...64).contains(count) else {
      throw .invalid(
        what: "\(noun) name", value: self, expected: "1 to 64 characters from [a-zA-Z0-9-_.]")
    }
  }
}

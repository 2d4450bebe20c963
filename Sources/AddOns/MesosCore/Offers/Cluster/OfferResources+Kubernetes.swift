import JSON
import Objects

extension OfferResources {
  init(_ amounts: ResourceAmounts) {
    self.init(
      cpuMilli: min(amounts.cpuMilli, OfferLimits.amountMax),
      memoryBytes: min(amounts.memoryBytes, OfferLimits.amountMax),
      diskBytes: min(amounts.ephemeralStorageBytes, OfferLimits.amountMax))
  }

  /// The amounts as a container's requests or limits, omitting zero amounts.
  var quantities: JSONValue {
    let all = [
      ("cpu", Quantity(milli: cpuMilli)), ("memory", Quantity(memoryBytes, format: .binarySI)),
      ("ephemeral-storage", Quantity(diskBytes, format: .binarySI)),
    ]
    var list = JSONObject()
    for (name, amount) in all where !amount.isZero { list[name] = .string(amount.description) }
    return .object(list)
  }
}

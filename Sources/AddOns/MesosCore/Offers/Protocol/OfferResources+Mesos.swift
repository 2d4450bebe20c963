import JSON

/// Converts resources to and from the Mesos format: a list of named scalars, in cores and
/// mebibytes.
extension OfferResources: CustomStringConvertible {
  private typealias Scalar = (
    name: String, amount: WritableKeyPath<OfferResources, Int64>, unit: Int64
  )

  private static var scalars: [Scalar] {
    [("cpus", \.cpuMilli, 1000), ("mem", \.memoryBytes, 1 << 20), ("disk", \.diskBytes, 1 << 20)]
  }

  init(list: MessageField) throws(SchedulerCallError) {
    self.init()
    for entry in try list.readRepeated() {
      let name = try entry["name"].readName()
      guard let scalar = Self.scalars.first(where: { $0.name == name }) else {
        if entry["scalar"]["value"].value.int64 == 0 { continue }
        throw entry.error("requests \(name), but only cpus, mem and disk are offered")
      }
      let requested = try entry["scalar"]["value"].readNumber() * Double(scalar.unit)
      let sum = requested.rounded() + Double(self[keyPath: scalar.amount])
      guard sum <= Double(OfferLimits.amountMax) else { throw entry.error("is too large") }
      self[keyPath: scalar.amount] = Int64(sum)
    }
  }

  func resourcesJSON(allocatedTo role: String) -> JSONValue {
    .array(
      Self.scalars.map { scalar in
        [
          "name": .string(scalar.name), "type": "SCALAR", "scalar": ["value": value(of: scalar)],
          "role": "*", "allocation_info": ["role": .string(role)],
        ]
      })
  }

  var description: String {
    Self.scalars.map { "\($0.name):\(value(of: $0).text())" }.joined(separator: "; ")
  }

  private func value(of scalar: Scalar) -> JSONValue {
    .ratio(self[keyPath: scalar.amount], per: scalar.unit)
  }
}

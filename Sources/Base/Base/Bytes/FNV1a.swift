/// The 64-bit FNV-1a hash. It is not collision resistant.
public enum FNV1a {
  public static func hash(_ bytes: [UInt8]) -> UInt64 {
    bytes.reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
  }
}

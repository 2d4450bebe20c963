public import EtcdAPI
public import Protobuf

/// A request that reads or changes users, roles or the auth setting. `StoreClient.auth` sends it.
public protocol AuthRequest: ProtobufMessage {
  associatedtype Response: ProtobufMessage
  static var method: MethodPath { get }
}

extension AuthEnableRequest: AuthRequest {
  public typealias Response = AuthEnableResponse
  public static var method: MethodPath { .authEnable }
}

extension AuthDisableRequest: AuthRequest {
  public typealias Response = AuthDisableResponse
  public static var method: MethodPath { .authDisable }
}

extension AuthStatusRequest: AuthRequest {
  public typealias Response = AuthStatusResponse
  public static var method: MethodPath { .authStatus }
}

extension AuthUserAddRequest: AuthRequest {
  public typealias Response = AuthUserAddResponse
  public static var method: MethodPath { .userAdd }
}

extension AuthUserGetRequest: AuthRequest {
  public typealias Response = AuthUserGetResponse
  public static var method: MethodPath { .userGet }
}

extension AuthUserListRequest: AuthRequest {
  public typealias Response = AuthUserListResponse
  public static var method: MethodPath { .userList }
}

extension AuthUserDeleteRequest: AuthRequest {
  public typealias Response = AuthUserDeleteResponse
  public static var method: MethodPath { .userDelete }
}

extension AuthUserChangePasswordRequest: AuthRequest {
  public typealias Response = AuthUserChangePasswordResponse
  public static var method: MethodPath { .userChangePassword }
}

extension AuthUserGrantRoleRequest: AuthRequest {
  public typealias Response = AuthUserGrantRoleResponse
  public static var method: MethodPath { .userGrantRole }
}

extension AuthUserRevokeRoleRequest: AuthRequest {
  public typealias Response = AuthUserRevokeRoleResponse
  public static var method: MethodPath { .userRevokeRole }
}

extension AuthRoleAddRequest: AuthRequest {
  public typealias Response = AuthRoleAddResponse
  public static var method: MethodPath { .roleAdd }
}

extension AuthRoleGetRequest: AuthRequest {
  public typealias Response = AuthRoleGetResponse
  public static var method: MethodPath { .roleGet }
}

extension AuthRoleListRequest: AuthRequest {
  public typealias Response = AuthRoleListResponse
  public static var method: MethodPath { .roleList }
}

extension AuthRoleDeleteRequest: AuthRequest {
  public typealias Response = AuthRoleDeleteResponse
  public static var method: MethodPath { .roleDelete }
}

extension AuthRoleGrantPermissionRequest: AuthRequest {
  public typealias Response = AuthRoleGrantPermissionResponse
  public static var method: MethodPath { .roleGrantPermission }
}

extension AuthRoleRevokePermissionRequest: AuthRequest {
  public typealias Response = AuthRoleRevokePermissionResponse
  public static var method: MethodPath { .roleRevokePermission }
}

import { compareText, getOrCreate } from '#machinery';
import { type Key, type KeyRange } from '../key-value-store';
import { type AuthChange, type Author, type Permission } from './auth-change';
import { authErrors } from './auth-errors';
import { type Access, Permissions } from './permissions';
import { type Bearer } from './tokens';

export interface User {
  readonly name: string;
  /** The hash (`password.ts`); undefined: the user has no password. */
  readonly password: string | undefined;
  /** Sorted. */
  readonly roles: readonly string[];
  /** The auth revision at which the password was set. Tokens issued for an earlier password are invalid. */
  readonly since: number;
}

/** The superuser, and the role that gives it all permissions. */
const ROOT = 'root';
const ROOT_PERMISSION: Permission = { access: 'readwrite', key: '', rangeEnd: '\0' };

/**
 * Users, roles and whether authentication is enabled: part of the replicated state. Every change increments the
 * revision, so that clients authenticated at an older revision must authenticate again.
 */
export class AuthState {
  private readonly usersByName = new Map<string, User>();
  private readonly rolesByName = new Map<string, readonly Permission[]>();
  private readonly permissionsOf = new Map<string, Permissions>();

  constructor(
    public isEnabled = false,
    public revision = 1,
  ) {}

  user(name: string): User | undefined {
    return this.usersByName.get(name);
  }

  /** Sorted by name. */
  users(): User[] {
    return inOrder(this.usersByName).map(([, user]) => user);
  }

  /** The role's permissions, sorted by key; undefined if the role does not exist. */
  role(name: string): readonly Permission[] | undefined {
    const permissions = this.rolesByName.get(name);
    return name === ROOT && permissions !== undefined ? [ROOT_PERMISSION] : permissions;
  }

  /** The permissions stored for a role. Those stored for root have no effect, because root may do everything. */
  granted(name: string): readonly Permission[] {
    return this.rolesByName.get(name) ?? [];
  }

  /** Sorted. */
  roles(): string[] {
    return inOrder(this.rolesByName).map(([name]) => name);
  }

  hasRole(user: string, role: string): boolean {
    return this.user(user)?.roles.includes(role) === true;
  }

  /**
   * @throws StoreError if the author lacks the permission, has no user, or was authenticated at an older auth revision
   */
  check(author: Author, access: Access, range: KeyRange): void {
    if (!this.isEnabled) return;
    this.checkUser(author);
    if (this.hasRole(author.user, ROOT)) return;
    if (!this.permissions(author.user).cover(access, range)) throw authErrors.permissionDenied();
  }

  /** @throws StoreError unless the author has a user */
  checkUser({ user, revision }: Author): void {
    if (!this.isEnabled) return;
    if (user === '') throw authErrors.userEmpty();
    if (revision < this.revision) throw authErrors.oldRevision();
    if (this.user(user) === undefined) throw authErrors.permissionDenied();
  }

  /** @throws StoreError unless the author has the root role */
  checkAdmin({ user }: Author): void {
    if (!this.isEnabled) return;
    if (user === '') throw authErrors.userEmpty();
    if (this.user(user) === undefined || !this.hasRole(user, ROOT)) throw authErrors.permissionDenied();
  }

  /** @throws StoreError if the user was deleted or its password changed since it was verified */
  checkBearer({ user, since }: Bearer): void {
    if (!this.isEnabled) throw authErrors.authNotEnabled();
    if (this.user(user)?.since !== since) throw authErrors.authFailed();
  }

  /** @throws StoreError if the change is invalid; then nothing has changed */
  apply(change: AuthChange): void {
    if (this.execute(change)) this.revision++;
    this.permissionsOf.clear();
  }

  /** Restores a user from a snapshot. */
  loadUser(user: User): void {
    this.usersByName.set(user.name, user);
  }

  loadRole(name: string, permissions: readonly Permission[]): void {
    this.rolesByName.set(name, permissions);
  }

  /** @returns whether the revision must be incremented */
  private execute(change: AuthChange): boolean {
    switch (change.kind) {
      case 'enable':
        return this.enable();
      case 'disable': {
        const wasEnabled = this.isEnabled;
        this.isEnabled = false;
        return wasEnabled;
      }
      case 'user-add':
        if (change.name === '') throw authErrors.userEmpty();
        if (this.user(change.name) !== undefined) throw authErrors.userAlreadyExists();
        this.loadUser({ name: change.name, password: change.password, roles: [], since: this.revision + 1 });
        return true;
      case 'user-delete':
        if (this.isEnabled && change.name === ROOT) throw authErrors.invalidAuthManagement();
        this.requireUser(change.name);
        return this.usersByName.delete(change.name);
      case 'user-change-password': {
        const user = this.requireUser(change.name);
        const password = user.password === undefined ? undefined : change.password;
        this.loadUser({ ...user, password, since: this.revision + 1 });
        return true;
      }
      case 'user-grant-role':
        return this.grantRole(change.name, change.role);
      case 'user-revoke-role':
        return this.revokeRole(change.name, change.role);
      case 'role-add':
        if (change.name === '') throw authErrors.roleEmpty();
        if (this.rolesByName.has(change.name)) throw authErrors.roleAlreadyExists();
        this.loadRole(change.name, []);
        return true;
      case 'role-delete':
        return this.deleteRole(change.name);
      case 'role-grant-permission':
        return this.grantPermission(change.name, change.permission);
      case 'role-revoke-permission':
        return this.revokePermission(change.name, change.key, change.rangeEnd);
    }
  }

  private enable(): boolean {
    if (this.isEnabled) return false;
    if (this.user(ROOT) === undefined) throw authErrors.rootUserNotExist();
    if (!this.hasRole(ROOT, ROOT)) throw authErrors.rootRoleNotExist();
    this.isEnabled = true;
    // Like etcd, enabling keeps the revision: no client has been authenticated yet.
    return false;
  }

  private grantRole(name: string, role: string): boolean {
    const user = this.requireUser(name);
    if (role !== ROOT) this.requireRole(role);
    if (user.roles.includes(role)) return false;
    this.loadUser({ ...user, roles: [...user.roles, role].sort(compareText) });
    return true;
  }

  private revokeRole(name: string, role: string): boolean {
    if (this.isEnabled && name === ROOT && role === ROOT) throw authErrors.invalidAuthManagement();
    const user = this.requireUser(name);
    if (!user.roles.includes(role)) throw authErrors.roleNotGranted();
    this.loadUser({ ...user, roles: user.roles.filter((each) => each !== role) });
    return true;
  }

  private deleteRole(name: string): boolean {
    if (this.isEnabled && name === ROOT) throw authErrors.invalidAuthManagement();
    this.requireRole(name);
    this.rolesByName.delete(name);
    for (const user of this.users()) this.loadUser({ ...user, roles: user.roles.filter((role) => role !== name) });
    return true;
  }

  private grantPermission(name: string, permission: Permission): boolean {
    const before = this.requireRole(name);
    const position = before.findIndex((each) => isSameRange(each, permission));
    // The sort is stable: permissions with the same key keep the order in which they were granted.
    if (position !== -1) this.loadRole(name, before.with(position, permission));
    else
      this.loadRole(
        name,
        [...before, permission].sort((a, b) => compareText(a.key, b.key)),
      );
    return true;
  }

  private revokePermission(name: string, key: Key, rangeEnd: Key): boolean {
    const permissions = this.requireRole(name);
    const others = permissions.filter((each) => !isSameRange(each, { key, rangeEnd }));
    if (others.length === permissions.length) throw authErrors.permissionNotGranted();
    this.loadRole(name, others);
    return true;
  }

  private requireUser(name: string): User {
    const user = this.user(name);
    if (user === undefined) throw authErrors.userNotFound();
    return user;
  }

  private requireRole(name: string): readonly Permission[] {
    const permissions = this.rolesByName.get(name);
    if (permissions === undefined) throw authErrors.roleNotFound();
    return permissions;
  }

  private permissions(user: string): Permissions {
    return getOrCreate(
      this.permissionsOf,
      user,
      () => new Permissions(this.user(user)?.roles.flatMap((role) => this.granted(role)) ?? []),
    );
  }
}

function isSameRange(a: { key: Key; rangeEnd: Key }, b: { key: Key; rangeEnd: Key }): boolean {
  return a.key === b.key && a.rangeEnd === b.rangeEnd;
}

function inOrder<T>(map: ReadonlyMap<string, T>): [string, T][] {
  return [...map].sort(([a], [b]) => compareText(a, b));
}

/** The name that `nestor user add` was given. Other users keep their whole name. */
export const shortUserName = (user: string): string => user.replace(/^system:serviceaccount:nestor-users:/, '');

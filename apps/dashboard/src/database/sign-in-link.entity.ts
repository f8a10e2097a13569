import { Column, Entity, PrimaryColumn } from 'typeorm';

/** A link that signs in once, without typing a token. */
@Entity('sign_in_links')
export class SignInLinkEntity {
  /** SHA-256 of the code in the link. */
  @PrimaryColumn('bytea')
  id!: Buffer;

  /** Encrypted by `SecretBox`. */
  @Column('bytea')
  credentials!: Buffer;

  @Column('timestamptz', { name: 'expires_at' })
  expiresAt!: Date;
}

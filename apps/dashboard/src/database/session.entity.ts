import { Column, Entity, PrimaryColumn } from 'typeorm';

@Entity('sessions')
export class SessionEntity {
  /** SHA-256 of the secret in the cookie, so that a copy of the table opens no session. */
  @PrimaryColumn('bytea')
  id!: Buffer;

  @Column('text', { name: 'user_name' })
  userName!: string;

  @Column('jsonb')
  groups!: readonly string[];

  /** Encrypted by `SecretBox`. */
  @Column('bytea')
  credentials!: Buffer;

  @Column('timestamptz', { name: 'expires_at' })
  expiresAt!: Date;
}

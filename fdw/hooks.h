/*
 * hooks.h
 *		Connects the extension to PostgreSQL's hooks (hooks.c) and transactions (transaction.c).
 */
#ifndef HTABLE_HOOKS_H
#define HTABLE_HOOKS_H

extern void htable_hooks_install(void);
extern void htable_hooks_install_for_mirrors(void);
extern void htable_transaction_init(void);

#endif							/* HTABLE_HOOKS_H */

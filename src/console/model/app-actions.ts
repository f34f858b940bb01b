// Decides which buttons the page of an app or pod has.

export type AppAction = 'resume' | 'scale' | 'restart' | 'suspend' | 'rollback' | 'remove';

interface ActionButton {
  action: AppAction;
  label: string;
  title?: string;
}

export function listActionButtons({ instances, isPod }: { instances: number; isPod: boolean }): ActionButton[] {
  const isSuspended = instances === 0;
  const buttons: (ActionButton | false)[] = [
    isSuspended && { action: 'resume', label: 'Resume', title: 'Starts as many instances as it had' },
    { action: 'scale', label: 'Scale' },
    !isSuspended && { action: 'restart', label: 'Restart', title: 'Replaces all instances by new ones' },
    !isSuspended && { action: 'suspend', label: 'Suspend', title: 'Ends all instances; the app stays' },
    !isPod && { action: 'rollback', label: 'Roll back' },
    { action: 'remove', label: 'Remove' },
  ];
  return buttons.filter((button) => button !== false);
}
